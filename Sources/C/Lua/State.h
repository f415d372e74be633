// What the files of this target share.

#pragma once

#include <lua5.1/lauxlib.h>
#include <lua5.1/lua.h>
#include <lua5.1/lualib.h>
#include <setjmp.h>

#include "CCoterieLua.h"

/// A step is one instruction of Lua. Other work is priced in steps of about the same duration.
enum { bytes_per_step = 16, steps_per_value = 16, steps_per_command = 250 };

struct ScriptState {
    /// Null before the first script, and after one that was stopped.
    lua_State *lua;
    int64_t step_limit;
    size_t byte_limit;
    /// Nanoseconds of CPU time.
    int64_t time_limit;
    int deepest;

    int64_t steps_left;
    /// The clock is read when no more steps than these are left.
    int64_t next_clock_reading;
    /// When the time is over by the thread's CPU clock, and when at the earliest by the monotonic clock.
    int64_t cpu_end, earliest_end;
    /// The bytes that Lua holds, and the most that it may hold now.
    size_t held, ceiling;
    /// Why the script must stop; `ScriptOutcomeDone` while it may go on.
    ScriptOutcome stop;
    jmp_buf exit;

    struct {
        char *bytes;
        size_t capacity, written, read;
        bool has_overflowed;
    } tape;

    ScriptHost host;
    void *context;
    uint64_t random;
    bool is_resp3;
    /// A script has changed cjson's settings, or has left it a large buffer.
    bool is_json_stale;
    size_t cached_scripts, cached_bytes;
};

static inline ScriptState *state_of(lua_State *L) {
    void *state;
    lua_getallocf(L, &state);
    return state;
}

// Budget.c
void *script_allocate(void *state, void *block, size_t old_size, size_t new_size);
void script_begin_time(ScriptState *state, int64_t nanoseconds_used);
void script_begin_budget(lua_State *L);
/// Reads the clock. If the time is over, the next charge stops the script.
bool script_is_late(ScriptState *state);
/// Counts each instruction of a coroutine by itself: its hook cannot be found later, when values have grown.
void script_watch_coroutine(lua_State *coroutine);
/// Does not return if the script must stop. A double, so that no product of lengths overflows.
void script_charge(lua_State *L, double steps);
_Noreturn void script_stop(lua_State *L, ScriptOutcome why);

// Values.c
void script_write(lua_State *L, ScriptItem item);
void script_write_string(lua_State *L, ScriptKind kind, int index);
/// Writes the value on top of the stack as an answer.
void script_write_answer(lua_State *L);
/// Pushes the tape's next value, and returns its kind. Pushes nothing for an end.
ScriptKind script_push_value(lua_State *L);
/// Replaces the top of the stack by a table that has it in this field.
void script_enclose(lua_State *L, const char *field);
/// Pushes a field of the table on top of the stack, if the field has this type.
bool script_push_field(lua_State *L, const char *field, int type);

// Sandbox.c
void script_open_sandbox(lua_State *L);
/// Pushes the table behind the scripts' read-only `_G`.
void script_push_globals(lua_State *L);
/// Replaces the table on top of the stack by a read-only view of it.
void script_seal(lua_State *L);
/// Replaces functions of the table on top of the stack. A wrapper reaches the function that it replaces by `script_original`.
void script_wrap(lua_State *L, const luaL_Reg *wrappers);
int script_original(lua_State *L);
/// As `luaL_loadbuffer`, but refuses bytecode.
int script_load_text(lua_State *L, const char *text, size_t count, const char *name);

// Each changes the library on top of the stack.
void script_meter_base(lua_State *L);
void script_meter_strings(lua_State *L);
void script_meter_coroutines(lua_State *L);
void script_meter_tables(lua_State *L);
void script_meter_patterns(lua_State *L);
void script_seed_math(lua_State *L);

// Each pushes a library.
void script_push_redis(lua_State *L);
void script_push_json(lua_State *L);
