// Counts a script's steps, memory and CPU time, and stops it.
//
// A stop is not a Lua error, which pcall, xpcall and coroutines could catch. It jumps past all of Lua's frames, and the Lua state is
// then closed. Only C frames lie in between, since the host has returned before anything is charged.
//
// Steps do not bound the time: one instruction may compare two huge strings, or walk a chain of colliding keys. So the clock is read
// as well, and the larger a script's values are, the more often.

#include <stdlib.h>
#include <time.h>

#include "State.h"

enum { most_instructions_per_hook = 100, steps_per_allocation = 8, steps_per_clock_reading = 1000 };
/// Between two hooks, the instructions can pass over about so many bytes.
enum { bytes_per_hook = 16 << 20 };

static int64_t nanoseconds_of(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return (int64_t)time.tv_sec * 1000000000 + time.tv_nsec;
}

/// Reading the thread's CPU time is a system call, so it waits until the time could be over.
static bool is_out_of_time(ScriptState *state) {
    state->next_clock_reading = state->steps_left - steps_per_clock_reading;
    int64_t now = nanoseconds_of(CLOCK_MONOTONIC);
    if (now < state->earliest_end) return false;
    int64_t left = state->cpu_end - nanoseconds_of(CLOCK_THREAD_CPUTIME_ID);
    state->earliest_end = now + left;
    return left <= 0;
}

bool script_is_late(ScriptState *state) {
    if (state->stop == ScriptOutcomeDone && is_out_of_time(state)) state->stop = ScriptOutcomeOutOfTime;
    return state->stop == ScriptOutcomeOutOfTime;
}

void script_stop(lua_State *L, ScriptOutcome why) {
    ScriptState *state = state_of(L);
    if (state->stop == ScriptOutcomeDone) state->stop = why;
    _longjmp(state->exit, 1);
}

void script_charge(lua_State *L, double steps) {
    ScriptState *state = state_of(L);
    if (steps < 0) steps = 0;
    if (state->stop != ScriptOutcomeDone || steps >= (double)state->steps_left) script_stop(L, ScriptOutcomeOutOfSteps);
    state->steps_left -= (int64_t)steps;
    if (state->steps_left <= state->next_clock_reading && script_is_late(state)) script_stop(L, ScriptOutcomeOutOfTime);
}

static void count_instructions(lua_State *L, lua_Debug *event) {
    (void)event;
    state_of(L)->next_clock_reading = INT64_MAX;
    script_charge(L, lua_gethookcount(L));
}

static void hook_every(lua_State *L, int instructions) { lua_sethook(L, count_instructions, LUA_MASKCOUNT, instructions); }

void script_watch_coroutine(lua_State *coroutine) { hook_every(coroutine, 1); }

static void watch_block(ScriptState *state, size_t size) {
    if (size <= bytes_per_hook / most_instructions_per_hook) return;
    int instructions = size < bytes_per_hook ? (int)(bytes_per_hook / size) : 1;
    if (instructions < lua_gethookcount(state->lua)) hook_every(state->lua, instructions);
}

// A refusal does not jump, because Lua's parser frees its buffer only on its own way out. The next charge stops the script.
void *script_allocate(void *context, void *block, size_t old_size, size_t new_size) {
    ScriptState *state = context;
    if (new_size == 0) {
        free(block);
        state->held -= old_size;
        return NULL;
    }
    size_t growth = new_size > old_size ? new_size - old_size : 0;
    if (growth > 0 && state->ceiling != SIZE_MAX) {
        // No hook runs within a library function, such as one that decodes colliding keys.
        if (state->steps_left <= state->next_clock_reading && script_is_late(state)) return NULL;
        watch_block(state, new_size);
    }
    bool fits = growth == 0 || (state->held <= state->ceiling && growth <= state->ceiling - state->held);
    void *moved = fits ? realloc(block, new_size) : NULL;
    if (!moved) {
        state->stop = ScriptOutcomeOutOfMemory;
        return NULL;
    }
    state->held += new_size - old_size;
    state->steps_left -= steps_per_allocation + (int64_t)(growth / bytes_per_step);
    return moved;
}

void script_begin_time(ScriptState *state, int64_t nanoseconds_used) {
    int64_t left = state->time_limit - nanoseconds_used;
    state->earliest_end = nanoseconds_of(CLOCK_MONOTONIC) + left;
    state->cpu_end = nanoseconds_of(CLOCK_THREAD_CPUTIME_ID) + left;
}

void script_begin_budget(lua_State *L) {
    ScriptState *state = state_of(L);
    state->steps_left = state->step_limit;
    state->next_clock_reading = state->steps_left - steps_per_clock_reading;
    state->ceiling = state->held + state->byte_limit;
    hook_every(L, most_instructions_per_hook);
}
