// Runs Redis' scripts on the system's Lua 5.1. Lua raises errors with longjmp, which must not cross a Swift frame. So Swift never
// touches the Lua stack: values cross on a tape, which one side writes and the other then reads.

#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#pragma clang assume_nonnull begin

typedef struct ScriptState ScriptState;

typedef enum __attribute__((enum_extensibility(closed))) {
    ScriptKindNull,
    ScriptKindInteger,
    ScriptKindDouble,
    ScriptKindBulk,
    ScriptKindStatus,
    ScriptKindError,
    ScriptKindText,
    ScriptKindBoolean,
    ScriptKindBigNumber,
    /// The parts of an array, set or map follow it, up to an end.
    ScriptKindArray,
    ScriptKindSet,
    ScriptKindMap,
    ScriptKindEnd,
} ScriptKind;

/// An entry of the tape. Its kind says which fields count.
typedef struct {
    ScriptKind kind;
    int64_t integer;
    double real;
    const void *_Nullable bytes;
    size_t count;
} ScriptItem;

/// What a script asks of its host.
typedef enum __attribute__((enum_extensibility(closed))) {
    /// The tape has a command's words and an end. The host writes the answer in RESP2's kinds.
    ScriptRequestCommand2,
    /// The same, with the answer in RESP3's kinds.
    ScriptRequestCommand3,
    /// The tape has a string. The host writes its SHA-1.
    ScriptRequestDigest,
} ScriptRequest;

typedef enum __attribute__((enum_extensibility(closed))) {
    /// The tape has the answer, if the script was run.
    ScriptOutcomeDone,
    /// The tape has the compiler's message.
    ScriptOutcomeMalformed,
    /// The tape has the error, and then its place or an end.
    ScriptOutcomeFailed,
    ScriptOutcomeOutOfSteps,
    ScriptOutcomeOutOfMemory,
    ScriptOutcomeOutOfTime,
    ScriptOutcomeStoppedByHost,
} ScriptOutcome;

/// Returns false to stop the script.
typedef bool (*ScriptHost)(void *context, ScriptRequest request);

/// `deepest` is how many aggregates of an answer may lie within one another.
ScriptState *script_create(int64_t steps, size_t bytes, int64_t nanoseconds, int deepest);
void script_destroy(ScriptState *state);

ScriptOutcome script_compile(ScriptState *state, const void *_Nullable source, size_t count);
/// The tape has the keys and the arguments, as two arrays. `nanoseconds_used` are taken off the limit on time.
ScriptOutcome script_run(
    ScriptState *state, const void *_Nullable source, size_t count, uint64_t seed, int64_t nanoseconds_used,
    ScriptHost host, void *context);

/// Empties the tape.
void script_clear(ScriptState *state);
/// Copies the item and its bytes. Returns false if the tape would exceed the limit on memory; the script then stops.
bool script_put(ScriptState *state, ScriptItem item);
/// The next item, or an end if there is none. Its bytes last until the tape is emptied.
ScriptItem script_take(ScriptState *state);

#pragma clang assume_nonnull end
