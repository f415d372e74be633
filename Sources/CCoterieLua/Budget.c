// Counts a script's steps and memory, and stops it.
//
// A stop is not a Lua error, which pcall, xpcall and coroutines could catch. It jumps past all of Lua's frames, and the Lua state is
// then closed. Only C frames lie in between, since the host has returned before anything is charged.

#include <stdlib.h>

#include "State.h"

enum { instructions_per_hook = 100, steps_per_allocation = 8 };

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

static void count_instructions(lua_State *L, lua_Debug *event) {
    (void)event;
    script_charge(L, instructions_per_hook);
}

void script_begin_budget(lua_State *L) {
    ScriptState *state = state_of(L);
    state->steps_left = state->step_limit;
    state->ceiling = state->held + state->byte_limit;
    // Coroutines inherit the hook.
    lua_sethook(L, count_instructions, LUA_MASKCOUNT, instructions_per_hook);
}
