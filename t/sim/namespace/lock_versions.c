/* SPDX-License-Identifier: MPL-2.0 */
/* Derives promises from the locks of object versions, and checks them after each entry.
 * A locked version must stay readable under the path of its key and its ID, with its
 * key, its redundancy and its lock. The deadlines follow from the dates and the world's
 * own running time. An entry may weaken one promise, if its operation asks for that. */
#include <inttypes.h>
#include <string.h>

#include "broker/namespace/access/version_path.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/query/attributes.h"
#include "broker/namespace/versions/version.h"
#include "msgs/transport/envelope.h"
#include "t/sim/namespace/lock_sim.h"

struct version_promise {
    address_t address;
    uint64_t content;
    Dfs__ObjectLock lock; /* as it was last seen */
    uint64_t deadline;
    bool redundant, encrypted;
};

/* --- observing --- */

/* Finds the address of the version with the inode ID. Returns false if it has none. */
static bool find_address (world_t *w, uint64_t id, const Dfs__RecInode *rec,
                          address_t *out)
{
    version_key_t key;

    if (version_key_of_inode (&w->fx.ns->view, w->fx.arena, id, &key, NULL) <= 0)
        return false;
    for (size_t i = 0; i < w->tree->n; i++) {
        const node_t *bucket = &w->tree->nodes[i];
        if (bucket->inode != key.bucket.dir)
            continue;
        char *path = arena_need (w->arena, strlen (bucket->path) + key.len + 2);
        stpcpy (stpcpy (stpcpy (path, bucket->path), "/"), key.path);
        out->path = path;
        out->id = version_id_format (version_describe (w->fx.arena, rec),
                                     arena_need (w->arena, VERSION_ID_MAX + 1));
        return true;
    }
    return false;
}

static const Dfs__RecInode *next_file (world_t *w, uint64_t *id)
{
    uint8_t key[KEY_MAX];
    MDB_val k, v;

    assert_ok (state_begin (w->fx.ns, NULL));
    while (table_size (&w->fx.ns->view, T_BUCKET) > 0 &&
           table_seek (&w->fx.ns->view, T_INODE, key, key_id (key, *id + 1), &k, &v,
                       NULL) > 0) {
        const Dfs__RecInode *rec = dfs__rec_inode__unpack (
            arena_allocator (w->fx.arena), v.mv_size, v.mv_data);
        *id = get_be64 (k.mv_data);
        if (rec->bucket && rec->type == DFS__FILE_TYPE__FILE_REGULAR)
            return rec;
    }
    return NULL;
}

bool versions_draw (world_t *w, address_t *out)
{
    const Dfs__RecInode *rec, *chosen = NULL;
    uint64_t id = 0, chosen_id = 0;

    for (uint64_t weights = 0; (rec = next_file (w, &id));) {
        const uint64_t weight = rec->lock ? 3 : 1;
        weights += weight;
        if (below (w, weights) < weight) {
            chosen = rec;
            chosen_id = id;
        }
    }
    return chosen && find_address (w, chosen_id, chosen, out);
}

/* Reads the version at the address of P. Returns NULL or a description of the fault. */
static const char *read_promised (world_t *w, const version_promise_t *p,
                                  version_promise_t *now)
{
    const where_t where = {0, p->address.path, strlen (p->address.path)};
    view_t *view = &w->fx.ns->view;
    version_key_t key;
    version_t version;
    Dfs__Policy *policy;
    Dfs__Attr *attr;

    *now = (version_promise_t){.address = p->address};
    if (version_path_find (view, w->fx.arena, &where, p->address.id,
                           strlen (p->address.id), &key, &version, NULL) < 0)
        return "it is gone";
    assert_ok (attributes_new (view, w->fx.arena, version.inode, version.rec, false,
                               &attr, NULL));
    assert_int_equal (
        namespace_policy (w->fx.ns, attr->policy, w->fx.arena, &policy, NULL), 1);
    if (version.rec->lock)
        now->lock = *version.rec->lock;
    /* Log time that goes back extends only a lock that awaits its date. */
    const uint64_t time = now->lock.awaits_date ? w->time : w->latest;
    if (now->lock.until_ns == p->lock.until_ns && !now->lock.awaits_date)
        now->deadline = p->deadline;
    else if (now->lock.until_ns > time)
        now->deadline = w->running + (now->lock.until_ns - time);
    now->redundant = policy->replicas > 1;
    now->encrypted = read_has_key (w, &(node_t){.key = attr->key_id});
    return read_content (w, attr, p->redundant, &now->content);
}

static bool is_locked (const world_t *w, const version_promise_t *p)
{
    return p->lock.hold || p->deadline > w->running;
}

static void add_promise (world_t *w, const address_t *address)
{
    version_promise_t promise, fresh = {.address = *address}, *known = &fresh;

    for (size_t i = 0; i < w->n_locked; i++)
        if (strcmp (w->locked[i]->address.id, address->id) == 0 &&
            strcmp (w->locked[i]->address.path, address->path) == 0)
            known = w->locked[i];
    if (is_locked (w, known))
        return;
    known->redundant = false;
    const char *fault = read_promised (w, known, &promise);
    if (fault)
        world_fail (w, "the new version %s of %s is damaged: %s", address->id,
                    address->path, fault);
    else if (known != &fresh)
        *known = promise;
    else if (is_locked (w, &promise))
        message_add (w->arena, w, locked,
                     arena_dup (w->arena, &promise, sizeof promise));
}

/* --- checking --- */

/* Returns true if the last operation may end the retention or the hold of P. */
static bool may_weaken (const world_t *w, const version_promise_t *p, bool retention,
                        bool hold)
{
    const Dfs__Op *op = w->steps[w->index].op;
    const bool changes = op->op_case == DFS__OP__OP_OBJECT_LOCK;
    const bool bypass =
        changes
            ? op->object_lock->bypass && op->object_lock->set_retention
            : op->op_case == DFS__OP__OP_VERSION_DELETE && op->version_delete->bypass;

    if (retention &&
        !(bypass && p->lock.mode == DFS__RETENTION_MODE__RETENTION_GOVERNANCE))
        return false;
    return !hold || (changes && op->object_lock->has_hold && !op->object_lock->hold);
}

/* Updates P. Returns NULL or a description of the fault. */
static const char *follow (world_t *w, version_promise_t *p, int *weakened)
{
    version_promise_t now;
    const char *fault = read_promised (w, p, &now);
    const bool released = p->lock.hold && !now.lock.hold;
    const bool shortened = p->deadline > w->running &&
                           (!now.lock.has_mode || now.lock.mode != p->lock.mode ||
                            now.lock.until_ns < p->lock.until_ns);

    if (shortened || released) {
        if (!may_weaken (w, p, shortened, released) || ++*weakened > 1)
            return fault ? fault : "its lock was weakened";
        w->tally->weakened++;
    }
    if (!shortened && p->deadline > now.deadline)
        now.deadline = p->deadline;
    if (!fault && now.content != p->content)
        fault = "its content differs";
    if (!fault && p->encrypted && !now.encrypted)
        fault = "its key was shredded";
    *p = now;
    return is_locked (w, p) ? fault : NULL;
}

void versions_check (world_t *w)
{
    const step_t *step = &w->steps[w->index];
    const Dfs__RecInode *rec;
    address_t address;
    int weakened = 0;
    size_t n = 0;

    /* A refusal changes no record, and a restore blocks lookups until it ends. */
    if (step->code < 0 || !step->tree)
        return;
    assert_ok (state_begin (w->fx.ns, NULL));
    for (size_t i = 0; i < w->n_locked; i++) {
        version_promise_t *p = w->locked[i];
        const char *fault = is_locked (w, p) ? follow (w, p, &weakened) : NULL;
        if (fault)
            world_fail (w, "broken promise of version %s of %s: %s", p->address.id,
                        p->address.path, fault);
        w->tally->versions += is_locked (w, p);
        /* A lock that has ended before its date must not count as a new one. */
        if (is_locked (w, p) || p->lock.until_ns > w->latest)
            w->locked[n++] = p;
    }
    w->n_locked = n;
    for (uint64_t id = 0; (rec = next_file (w, &id));)
        if (rec->lock && (rec->lock->hold || rec->lock->until_ns > w->time) &&
            find_address (w, id, rec, &address))
            add_promise (w, &address);
}
