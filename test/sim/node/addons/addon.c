/* An addon with each way of calling back. Every function takes a duration in milliseconds, and most a callback. */
#include <pthread.h>
#include <stdlib.h>
#include <unistd.h>
#include <node_api.h>

typedef struct {
  int ms;
  int calls;
  napi_ref callback;
  napi_deferred deferred;
  napi_async_work work;
  napi_threadsafe_function channel;
} Job;

static napi_threadsafe_function shared_channel;

static napi_value text(napi_env env, const char *value) {
  napi_value result;
  napi_create_string_utf8(env, value, NAPI_AUTO_LENGTH, &result);
  return result;
}

/* Without a callback, the job gets a promise. */
static Job *new_job(napi_env env, napi_callback_info info, napi_value *promise) {
  size_t count = 2;
  napi_value args[2];
  Job *job = calloc(1, sizeof(Job));
  napi_get_cb_info(env, info, &count, args, NULL, NULL);
  napi_get_value_int32(env, args[0], &job->ms);
  job->calls = 1;
  *promise = NULL;
  if (count > 1) napi_create_reference(env, args[1], 1, &job->callback);
  else napi_create_promise(env, &job->deferred, promise);
  return job;
}

static void execute(napi_env env, void *data) { usleep(((Job *)data)->ms * 1000); }

/* Calls back in an empty async context, as sqlite3 does. A promise for 0 ms rejects. */
static void complete(napi_env env, napi_status status, void *data) {
  Job *job = data;
  napi_value result, callback, self;
  napi_create_int32(env, job->ms, &result);
  if (job->callback) {
    napi_create_object(env, &self);
    napi_get_reference_value(env, job->callback, &callback);
    napi_make_callback(env, NULL, self, callback, 1, &result, NULL);
  } else (job->ms ? napi_resolve_deferred : napi_reject_deferred)(env, job->deferred, result);
  if (job->work) napi_delete_async_work(env, job->work);
}

static void receive(napi_env env, napi_value unused, void *context, void *data) {
  if (env) complete(env, napi_ok, data);
}

static napi_threadsafe_function new_channel(napi_env env) {
  napi_threadsafe_function channel;
  napi_create_threadsafe_function(env, NULL, NULL, text(env, "channel"), 0, 1, NULL, NULL, NULL, receive, &channel);
  napi_unref_threadsafe_function(env, channel);
  return channel;
}

static void *run_thread(void *data) {
  Job *job = data;
  for (int call = 0; call < job->calls; call++) {
    execute(NULL, job);
    napi_call_threadsafe_function(job->channel, job, napi_tsfn_blocking);
  }
  if (job->channel != shared_channel) napi_release_threadsafe_function(job->channel, napi_tsfn_release);
  return NULL;
}

static napi_value on_thread(napi_env env, napi_callback_info info, napi_threadsafe_function channel, int calls) {
  napi_value promise;
  pthread_t thread;
  Job *job = new_job(env, info, &promise);
  job->channel = channel;
  job->calls = calls;
  pthread_create(&thread, NULL, run_thread, job);
  pthread_detach(thread);
  return promise;
}

static napi_value pool(napi_env env, napi_callback_info info) {
  napi_value promise;
  Job *job = new_job(env, info, &promise);
  napi_create_async_work(env, NULL, text(env, "work"), execute, complete, job, &job->work);
  napi_queue_async_work(env, job->work);
  return promise;
}

static napi_value drop(napi_env env, napi_callback_info info) {
  napi_async_work work;
  napi_create_async_work(env, NULL, text(env, "work"), execute, complete, NULL, &work);
  napi_delete_async_work(env, work);
  return NULL;
}

static napi_value thread(napi_env env, napi_callback_info info) { return on_thread(env, info, new_channel(env), 1); }
static napi_value tick(napi_env env, napi_callback_info info) { return on_thread(env, info, new_channel(env), 3); }
static napi_value shared(napi_env env, napi_callback_info info) { return on_thread(env, info, shared_channel, 1); }

static napi_value silent(napi_env env, napi_callback_info info) {
  new_channel(env);
  return NULL;
}

static void add(napi_env env, napi_value holder, const char *name, napi_callback body) {
  napi_value function;
  napi_create_function(env, name, NAPI_AUTO_LENGTH, body, NULL, &function);
  napi_set_named_property(env, holder, name, function);
}

NAPI_MODULE_INIT() {
  napi_value object;
  shared_channel = new_channel(env);
  add(env, exports, "pool", pool);
  add(env, exports, "drop", drop);
  add(env, exports, "thread", thread);
  add(env, exports, "tick", tick);
  add(env, exports, "shared", shared);
  add(env, exports, "silent", silent);
  napi_create_object(env, &object);
  add(env, object, "method", pool);
  napi_set_named_property(env, exports, "object", object);
  return exports;
}
