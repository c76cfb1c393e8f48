/** Terms for which the manual has a standard one. */
export const NONSTANDARD: RegExp =
  /\b(life|lives|living|(un)?seal(s|ed)?|opens it|(stands?|stood) still|mends?|strangers?|says?|said|hears?|heard|news|greet(s|ed|ings?)?|good-bye|namesakes?|anew|in vain)\b/i
