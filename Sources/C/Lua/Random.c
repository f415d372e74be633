// `math.random` from the call's seed. Lua's own uses the process' `rand`, and a script may be run several times before one run counts.

#include <math.h>

#include "State.h"

/// SplitMix64, scaled to [0, 1).
static double next_fraction(ScriptState *state) {
    uint64_t bits = state->random += 0x9E3779B97F4A7C15;
    bits = (bits ^ bits >> 30) * 0xBF58476D1CE4E5B9;
    bits = (bits ^ bits >> 27) * 0x94D049BB133111EB;
    return (double)((bits ^ bits >> 31) >> 11) * 0x1p-53;
}

static int draw(lua_State *L) {
    int count = lua_gettop(L);
    if (count > 2) return luaL_error(L, "wrong number of arguments");
    double number = next_fraction(state_of(L));
    if (count > 0) {
        double least = count == 2 ? luaL_checkint(L, 1) : 1, most = luaL_checkint(L, count);
        luaL_argcheck(L, least <= most, count, "interval is empty");
        number = least + floor(number * (most - least + 1));
    }
    lua_pushnumber(L, number);
    return 1;
}

static int seed(lua_State *L) {
    state_of(L)->random = (uint64_t)luaL_checkinteger(L, 1);
    return 0;
}

void script_seed_math(lua_State *L) { script_wrap(L, (luaL_Reg[]){{"random", draw}, {"randomseed", seed}, {0}}); }
