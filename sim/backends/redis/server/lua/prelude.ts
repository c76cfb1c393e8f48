/**
 * Lua that corrects the package's numbers. Its C code passes them to commands with 14 digits, and its `long` has 32 bits.
 *
 * The globals are read-only, so locals hide them. A 64-bit integer is a pair of halves, since a number holds only 53 bits.
 */

/** Around the receiver of `:format`. It gives a string the corrected method, and leaves any other value alone. */
export const RECEIVER = '__receiver'
/** Around a tail call, whose caller would leave the stack, and so lose its line number. */
export const RESULTS = '__results'
/** The last names of the functions that the prelude replaces. */
export const CORRECTED: readonly string[] = ['call', 'pcall', 'format', 'tonumber']

export const PRELUDE: string = String.raw`
local redis, string, tonumber, ${RECEIVER}, ${RESULTS} = (function()
  local HALF = 2^32

  -- Takes the outcome of a replacement's pcall. An error is raised from the line of the script that called the replacement.
  local function checked(ok, result)
    if ok then return result end
    local _, place = pcall(error, '', 4)
    local line = place:match('%d+') or 1
    loadstring(('\n'):rep(line - 1) .. 'error(..., 0)', '@user_script')((result:gsub('^user_script:1: ', place)))
  end

  -- Redis up to 7.0 always passes 17 digits, and later versions the fewest. A short number such as 0.1 stays short.
  local function exact(...)
    local args, count = {...}, select('#', ...)
    for i = 1, count do
      local n = args[i]
      if type(n) == 'number' and (math.abs(n) >= 1e14 or n % 1 ~= 0 and tonumber(tostring(n)) ~= n) then
        args[i] = ('%.17g'):format(n)
      end
    end
    return unpack(args, 1, count)
  end

  local function command(run)
    return function(...) return (checked(pcall(run, exact(...)))) end
  end

  local function digitsOf(n, base)
    local high, low, digits = math.floor(n / HALF) % HALF, n % HALF, ''
    repeat
      low = high % base * HALF + low
      digits = ('%x'):format(low % base) .. digits
      high, low = math.floor(high / base), math.floor(low / base)
    until high == 0 and low == 0
    return digits
  end

  -- As printf does, for a number other than zero.
  local function integerText(n, flags, width, precision, kind)
    local isSigned, isHex = kind:find('[di]'), kind:find('[xX]')
    n = n >= -2^63 and n < (isSigned and 2^63 or 2^64) and math.modf(n) or -2^63
    local digits = digitsOf(isSigned and math.abs(n) or n, isHex and 16 or kind == 'o' and 8 or 10)
    if kind == 'o' and flags:find('#') then digits = '0' .. digits end
    local prefix = isSigned and (n < 0 and '-' or flags:match('%+') or flags:match(' '))
      or isHex and flags:find('#') and '0x' or ''
    local least = tonumber(precision:sub(2)) or 0
    if precision == '' and flags:find('0') and not flags:find('%-') then least = (tonumber(width) or 0) - #prefix end
    local text = prefix .. ('0'):rep(least - #digits) .. digits
    return kind == 'X' and text:upper() or text
  end

  local function widened(text, ...)
    local args, i = {...}, 0
    local changed = tostring(text):gsub('%%([-+ #0]*)(%d*)(%.?%d*)(.)', function(flags, width, precision, kind)
      if kind == '%' then return end
      i = i + 1
      local n = kind:find('[diouxX]') and tonumber(args[i])
      if not n or n < 2^31 and n > (kind:find('[di]') and -2^31 or -1) then return end
      args[i] = integerText(n, flags, width, precision, kind)
      return '%' .. (flags:match('%-') or '') .. width .. 's'
    end)
    return changed:format(unpack(args, 1, i))
  end

  -- The original runs first, so that bad arguments get its errors.
  local function asFunction(...) return string.format(...) end
  local function asMethod(text, ...) return text:format(...) end
  local function format(...)
    checked(pcall(asFunction, ...))
    return widened(...)
  end
  local function method(receiver, ...)
    checked(pcall(asMethod, receiver.text, ...))
    return widened(receiver.text, ...)
  end

  -- As strtoul does.
  local function parse(...) return tonumber(...) end
  local function toNumber(...)
    if select('#', ...) == 1 then return tonumber(...) end
    local n = checked(pcall(parse, ...))
    local text, base = ..., math.floor(select(2, ...) or 10)
    if n == nil or base == 10 then return n end
    local sign, digits = tostring(text):match('([-+]?)(%w+)')
    local high, low = 0, 0
    for digit in digits:gmatch('.') do
      low = low * base + (tonumber(digit, base) or 0)
      high, low = high * base + math.floor(low / HALF), low % HALF
    end
    if high >= HALF then return 2^64 end
    return sign == '-' and high + low > 0 and (HALF - high) * HALF - low or high * HALF + low
  end

  local function with(library, replacements)
    return setmetatable({}, { __index = setmetatable(replacements, { __index = library }), __newindex = library })
  end

  return with(redis, { call = command(redis.call), pcall = command(redis.pcall) }),
    with(string, { format = format }),
    toNumber,
    function(value) return type(value) == 'string' and { text = value, format = method } or value end,
    function(...) return ... end
end)();`
