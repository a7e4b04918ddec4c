/* SPDX-License-Identifier: MPL-2.0 */
/* Implements OpMute. The operation accepts any code, because brokers of different
 * releases know different conditions and must still apply an entry in the same way. */
#include "broker/namespace/admin/mutes.h"

#include <string.h>

#include "broker/namespace/db/tables.h"
#include "common/units.h"
#include "msgs/check.h"

#define MUTES_MAX    100
#define CODE_MAX     63
#define OBJECT_MAX   1024
#define DURATION_MAX (365 * SEC * 24 * 3600)

/* Unmuting a code without an object also ends its mutes for single objects. */
static bool replaces (const Dfs__OpMute *request, const Dfs__Mute *mute)
{
    if (strcmp (request->code, mute->code) != 0)
        return false;
    if (!request->object)
        return !mute->object || request->duration_ns == 0;
    return mute->object && strcmp (request->object, mute->object) == 0;
}

int op_mute (op_t *op, const Dfs__OpMute *request, dfs_error_t *err)
{
    const Dfs__RecSeed *old = op->ns->seed;
    Dfs__RecSeed seed = *old;
    Dfs__Mute added = DFS__MUTE__INIT, *kept[MUTES_MAX];
    bool found = false;

    if (check_text (request->code, CODE_MAX, "code", NULL) < 0 ||
        (request->object &&
         check_text (request->object, OBJECT_MAX, "object", NULL) < 0))
        return fail_reason (err, DFS_EINVAL, REASON_MUTE_INVALID, CODE_MAX, OBJECT_MAX);
    if (request->duration_ns > DURATION_MAX)
        return fail_reason (err, DFS_EINVAL, REASON_MUTE_TOO_LONG);
    seed.mutes = kept;
    seed.n_mutes = 0;
    for (size_t i = 0; i < old->n_mutes && i < MUTES_MAX; i++) {
        if (old->mutes[i]->until_ns <= op->time)
            continue;
        if (replaces (request, old->mutes[i]))
            found = true;
        else
            kept[seed.n_mutes++] = old->mutes[i];
    }
    if (request->duration_ns == 0 && !found)
        return fail_reason (err, DFS_ENOENT, REASON_NO_MUTE);
    if (request->duration_ns > 0) {
        if (seed.n_mutes == MUTES_MAX)
            return fail_reason (err, DFS_ETOOBIG, REASON_TOO_MANY_MUTES, MUTES_MAX);
        added.code = request->code;
        added.object = request->object;
        added.until_ns = op->time + request->duration_ns;
        kept[seed.n_mutes++] = &added;
    }
    const int rc = table_write (op, T_META, "seed", 4, &seed.base, PUT_ANY, err);
    return rc < 0 ? rc : state_load_seed (op->ns, err);
}
