// Compiles, caches and runs scripts in one Lua state, and keeps all of Lua's errors inside.

#include <stdlib.h>

#include "State.h"

enum { most_cached_scripts = 1000, most_cached_bytes = 4 << 20, most_garbage = 1 << 20 };

typedef struct {
    const char *source;
    size_t count;
    bool is_run;
    int64_t nanoseconds_used;
    ScriptOutcome outcome;
} Job;

static void empty_cache(lua_State *L) {
    lua_newtable(L);
    lua_setfield(L, LUA_REGISTRYINDEX, "scripts");
    state_of(L)->cached_scripts = state_of(L)->cached_bytes = 0;
}

static int open_state(lua_State *L) {
    script_open_sandbox(L);
    empty_cache(L);
    // Whole collections. Incremental ones fall behind a script that makes large strings, and its garbage counts against the limit.
    lua_gc(L, LUA_GCSETSTEPMUL, 0);
    return 0;
}

/// Pushes the compiled script, or else the compiler's message. The source is the cache's key, so a run needs no SHA-1.
static bool push_script(lua_State *L, const Job *job) {
    ScriptState *state = state_of(L);
    lua_pushlstring(L, job->source, job->count);
    int source = lua_gettop(L);
    lua_getfield(L, LUA_REGISTRYINDEX, "scripts");
    lua_pushvalue(L, source);
    lua_rawget(L, -2);
    if (lua_isfunction(L, -1)) return true;

    if (script_load_text(L, job->source, job->count, "@user_script") != 0) return false;
    if (job->count > most_cached_bytes) return true;
    if (state->cached_scripts == most_cached_scripts || state->cached_bytes + job->count > most_cached_bytes) empty_cache(L);
    lua_getfield(L, LUA_REGISTRYINDEX, "scripts");
    lua_pushvalue(L, source);
    lua_pushvalue(L, -3);
    lua_rawset(L, -3);
    lua_pop(L, 1);
    state->cached_scripts += 1;
    state->cached_bytes += job->count;
    return true;
}

/// Writes an uncaught error and its place to the tape, while the stack still shows that place.
static int describe_error(lua_State *L) {
    if (!lua_istable(L, 1)) {
        lua_pushliteral(L, "ERR ");
        if (lua_isstring(L, 1)) lua_pushvalue(L, 1);
        else if (lua_isboolean(L, 1)) lua_pushstring(L, lua_toboolean(L, 1) ? "true" : "false");
        else lua_pushstring(L, luaL_typename(L, 1));
        lua_concat(L, 2);
    } else if (!script_push_field(L, "err", LUA_TSTRING)) {
        lua_pushliteral(L, "ERR unknown error");
    }
    script_clear(state_of(L));
    script_write_string(L, ScriptKindError, -1);
    lua_Debug frame;
    for (int level = 1; level <= 2 && lua_getstack(L, level, &frame); level++) {
        lua_getinfo(L, "Sl", &frame);
        if (frame.what[0] == 'C' && level == 1) continue;
        lua_pushfstring(L, "%s:%d", frame.source, frame.currentline);
        script_write_string(L, ScriptKindBulk, -1);
        break;
    }
    return 1;
}

static ScriptOutcome run_script(lua_State *L) {
    ScriptState *state = state_of(L);
    int script = lua_gettop(L), globals = script + 1, handler = script + 2;
    script_push_globals(L);
    if (state->is_json_stale) {
        script_push_json(L);
        script_seal(L);
        lua_setfield(L, globals, "cjson");
    }
    // Anew, so that a script has the same budget whether it was cached or not.
    script_begin_budget(L);
    script_push_value(L);
    lua_setfield(L, globals, "KEYS");
    script_push_value(L);
    lua_setfield(L, globals, "ARGV");

    lua_pushcfunction(L, describe_error);
    lua_pushvalue(L, script);
    int status = lua_pcall(L, 0, 1, handler);
    if (status == 0) script_write_answer(L);
    if (status == LUA_ERRERR) {
        script_clear(state);
        lua_pushliteral(L, "ERR stack overflow");
        script_write_string(L, ScriptKindError, -1);
    }
    lua_pushnil(L);
    lua_setfield(L, globals, "KEYS");
    lua_pushnil(L);
    lua_setfield(L, globals, "ARGV");
    return status == 0 ? ScriptOutcomeDone : ScriptOutcomeFailed;
}

static int do_job(lua_State *L) {
    ScriptState *state = state_of(L);
    Job *job = lua_touserdata(L, 1);
    size_t held_before = state->held;
    script_begin_budget(L);
    if (!push_script(L, job)) {
        script_clear(state);
        script_write_string(L, ScriptKindError, -1);
        job->outcome = ScriptOutcomeMalformed;
    } else if (job->is_run) {
        job->outcome = run_script(L);
    }
    lua_settop(L, 0);
    state->ceiling = SIZE_MAX;
    if (state->held > held_before + most_garbage || state->is_json_stale) lua_gc(L, LUA_GCCOLLECT, 0);
    return 0;
}

static bool try_job(ScriptState *state, Job *job) {
    if (!state->lua) {
        state->lua = lua_newstate(script_allocate, state);
        if (!state->lua || lua_cpcall(state->lua, open_state, NULL) != 0) return false;
    }
    return lua_cpcall(state->lua, do_job, job) == 0 && state->stop == ScriptOutcomeDone;
}

static void close_state(ScriptState *state) {
    state->ceiling = SIZE_MAX;
    if (state->lua) lua_close(state->lua);
    state->lua = NULL;
}

static ScriptOutcome perform(ScriptState *state, Job *job) {
    state->stop = ScriptOutcomeDone;
    script_begin_time(state, job->nanoseconds_used);
    if (_setjmp(state->exit) == 0) {
        if (try_job(state, job)) return job->outcome;
    }
    // Outside the script, only a lack of memory raises an error.
    ScriptOutcome why = state->stop == ScriptOutcomeDone ? ScriptOutcomeOutOfMemory : state->stop;
    close_state(state);
    return why;
}

ScriptOutcome script_compile(ScriptState *state, const void *source, size_t count) {
    return perform(state, &(Job){.source = source ? source : "", .count = count});
}

ScriptOutcome script_run(
    ScriptState *state, const void *source, size_t count, uint64_t seed, int64_t nanoseconds_used, ScriptHost host,
    void *context) {
    state->host = host;
    state->context = context;
    state->random = seed;
    state->is_resp3 = false;
    return perform(
        state, &(Job){.source = source ? source : "", .count = count, .is_run = true, .nanoseconds_used = nanoseconds_used});
}

ScriptState *script_create(int64_t steps, size_t bytes, int64_t nanoseconds, int deepest) {
    ScriptState *state = malloc(sizeof *state);
    if (!state) abort();
    *state = (ScriptState){
        .step_limit = steps, .byte_limit = bytes, .time_limit = nanoseconds, .deepest = deepest, .ceiling = SIZE_MAX};
    return state;
}

void script_destroy(ScriptState *state) {
    close_state(state);
    free(state->tape.bytes);
    free(state);
}
