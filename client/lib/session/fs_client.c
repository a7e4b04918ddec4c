/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the options of dfs_fs.h, and the fences, that apply to all requests and
 * replies of a handle. Any thread may set them, and the I/O thread applies them. The
 * caller and the warnings belong to one thread. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "client/lib/dfs_fs.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "client/lib/util/xattr_cache.h"
#include "common/clock.h"
#include "common/hash/digest.h"
#include "common/net/tcp_conn.h"
#include "common/units.h"
#include "msgs/features.h"
#include "msgs/operation.h"
#include "msgs/transport/envelope.h"

_Thread_local requester_t *client_requester;
static _Thread_local local_user_t caller;
static _Thread_local local_groups_t groups;
static _Thread_local unsigned exposed;

void dfs_set_caller (uint32_t uid)
{
    caller = (local_user_t){.uid = uid};
}

void dfs_set_author (uint32_t uid)
{
    caller = (local_user_t){.uid = uid, .author_only = uid != 0};
}

void client_set_caller (local_user_t user)
{
    caller = user;
}

void dfs_set_caller_groups (const uint32_t *gids, size_t n)
{
    groups = (local_groups_t){gids, n < CALLER_GIDS_MAX ? n : CALLER_GIDS_MAX};
}

local_user_t client_caller (void)
{
    return caller;
}

local_groups_t client_caller_groups (void)
{
    return groups;
}

void client_note_exposed (unsigned bits)
{
    exposed |= bits;
}

const char *dfs_warning (void)
{
    const unsigned lowest = exposed & -exposed;

    exposed -= lowest;
    switch (lowest) {
    case 0:
        return NULL;
    case EXPOSED_PRIVATE:
        return "the source was in a private directory, and more users can read the "
               "destination";
    case EXPOSED_MODES:
        return "the destination does not enforce modes, so all of its readers can read "
               "the copy";
    case EXPOSED_HISTORY:
        return "more users can now read the moved directory, including its old "
               "versions and deleted files";
    case EXPOSED_LINKS:
        return "a file in the private directory may stay accessible through a hard "
               "link elsewhere: check it with 'dfs-client share --who', and replace it "
               "by a copy";
    case EXPOSED_UNCHECKED:
        return "the cluster has too many hard links to check whether files in the "
               "private directory stay accessible through one";
    default:
        return "the change has weakened the protection of a file";
    }
}

bool dfs_chown_clears_setid (dfs_t *dfs)
{
    return client_check (dfs, NULL) == 0 &&
           client_facts (dfs).level >= FEATURE_SETID_RULES;
}

void dfs_hide_mapped_ids (dfs_t *dfs)
{
    if (client_check (dfs, NULL) == 0)
        dfs->hides_mapped_ids = true;
}

void dfs_xattr_cache_enable (dfs_t *dfs)
{
    if (client_check (dfs, NULL) == 0)
        dfs->caches_xattrs = true;
}

void client_adapt_request (const dfs_t *dfs, Dfs__Envelope *env)
{
    enum {
        PATHS_MAX = 256
    }; /* the attributes of more paths may not fit into a reply */

    if (!dfs->caches_xattrs)
        return;
    if (env->body_case == DFS__ENVELOPE__BODY_STAT)
        message_tell (env->stat, small_xattrs, env->stat->n_paths <= PATHS_MAX);
    if (env->body_case == DFS__ENVELOPE__BODY_LIST)
        message_set (env->list, small_xattrs, true);
}

static void adapt_attr (dfs_t *dfs, uint64_t at, Dfs__Attr *attr)
{
    if (!attr || !attr->has_nlink) /* the reply has only the basic attributes */
        return;
    if (dfs->hides_mapped_ids && attr->mapped) /* at_group still needs the value */
        attr->has_uid = attr->has_gid = false;
    if (dfs->caches_xattrs)
        xattr_cache_note (dfs->xattrs, at, attr,
                          attr->small_xattrs || !attr->has_xattrs_hash);
}

void client_adapt_reply (dfs_t *dfs, const Dfs__Envelope *env)
{
    if (!dfs->caches_xattrs && !dfs->hides_mapped_ids)
        return;
    switch (env->body_case) {
    case DFS__ENVELOPE__BODY_STAT_REPLY:
        for (size_t i = 0; i < env->stat_reply->n_results; i++)
            adapt_attr (dfs, env->stat_reply->at, env->stat_reply->results[i]->attr);
        break;
    case DFS__ENVELOPE__BODY_OPENED:
        for (size_t i = 0; i < env->opened->n_results; i++)
            adapt_attr (dfs, env->opened->at, env->opened->results[i]->attr);
        break;
    case DFS__ENVELOPE__BODY_LISTING:
        adapt_attr (dfs, env->listing->at, env->listing->self);
        for (size_t i = 0; i < env->listing->n_entries; i++)
            adapt_attr (dfs, env->listing->at, env->listing->entries[i]->attr);
        break;
    case DFS__ENVELOPE__BODY_CHANGED:
        for (size_t i = 0; i < env->changed->n_results; i++)
            adapt_attr (dfs, 0, env->changed->results[i]->result->attr);
        break;
    default:
        break;
    }
}

const char *client_user (const dfs_t *dfs)
{
    return dfs->user;
}

const char *fence_enable (dfs_t *dfs)
{
    digest_hex (dfs->cluster->id, sizeof dfs->cluster->id,
                stpcpy (dfs->lock_link, "/run/dfs-file-server/lock-"));
    dfs->fenced = true;
    return dfs->lock_link;
}

/* Another process holds the lock, so the link is read for each change. */
fence_t fence_new (const dfs_t *dfs)
{
    char text[64] = "", *next;
    fence_t self = {.began = clock_mono ()};

    if (dfs->fenced && readlink (dfs->lock_link, text, sizeof text - 1) > 0) {
        self.session = strtoull (text, &next, 10);
        self.inode = strtoull (next, NULL, 10);
    }
    return self;
}

/* Returns the log time after which the requester of CALL may have saved again through
 * another gateway, or 0. TCP delivers data for minutes after a client has given up. */
static uint64_t request_time (const call_t *call, const Dfs__Op *op)
{
    const requester_t *from = call ? call->requester : NULL;
    const bool replaces =
        op->op_case == DFS__OP__OP_COMMIT || op->op_case == DFS__OP__OP_CLONE ||
        op->op_case == DFS__OP__OP_BUCKET || op->op_case == DFS__OP__OP_PUBLISH ||
        op->op_case == DFS__OP__OP_OBJECT_LOCK ||
        (op->op_case == DFS__OP__OP_SETATTR && from && from->amends) ||
        (op->op_case == DFS__OP__OP_MKDIR && op->mkdir->object) ||
        (op->op_case == DFS__OP__OP_RMDIR && op->rmdir->object) ||
        (op->op_case == DFS__OP__OP_UNLINK && op->unlink->object);

    if (!replaces || !from || !from->log_offset)
        return 0;
    return clock_boot () + from->log_offset + FENCE_MARGIN -
           tcp_conn_idle (from->socket, FENCE_MARGIN - 100 * MS);
}

Dfs__Fence *fence_message (const change_t *change, const Dfs__Op *op, arena_t *arena)
{
    const fence_t *self = &change->fence;
    const bool cut_off = self->version && self->began < change->op->dfs->up_since;
    const uint64_t time = cut_off ? self->time : request_time (change->op->call, op);

    /* A refused unlock would keep a lock from the next server. */
    if ((!self->session && !time) || op->op_case == DFS__OP__OP_LOCK ||
        op->op_case == DFS__OP__OP_RELEASE)
        return NULL;
    Dfs__Fence *out = message_new (arena, fence);
    message_tell (out, session, self->session);
    message_tell (out, inode, self->inode);
    message_tell (out, version, cut_off ? self->version : 0);
    message_tell (out, time_ns, time);
    return out;
}
