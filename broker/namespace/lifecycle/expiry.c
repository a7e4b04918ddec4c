/* SPDX-License-Identifier: MPL-2.0 */
/* Classifies the versions of a key for the rules, and recomputes their rows. A change
 * of one version can make only these others due earlier: a marker that remains alone,
 * and the versions that pass a limit on newer noncurrent versions. All of them are
 * among the newest of the key. */
#include "broker/namespace/lifecycle/expiry.h"

#include <string.h>

#include "broker/namespace/access/mirror.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/object_lock.h"
#include "broker/namespace/records/inode.h"
#include "msgs/path.h"

/* The facts that all versions of a key share. */
typedef struct key_facts {
    const Dfs__Lifecycle *lifecycle;
    const char *text;
    bool has_current;
} key_facts_t;

rule_subject_t expiry_subject (enum rule_target target, const char *key,
                               const Dfs__RecInode *rec)
{
    rule_subject_t subject = {.target = target,
                              .key = key,
                              .marker = rec->marker,
                              .size = rec->size,
                              .since = inode_written (rec)};

    for (size_t i = 0; i < rec->n_xattrs; i++) {
        const ProtobufCBinaryData *name = &rec->xattrs[i]->name;
        if (name->len == strlen (TAGS_XATTR) &&
            memcmp (name->data, TAGS_XATTR, name->len) == 0)
            subject.tags = rec->xattrs[i]->value;
    }
    return subject;
}

/* Returns 1 if REC lies in a bucket with rules, else 0 or a negative code. */
static int has_rules (view_t *view, arena_t *arena, const Dfs__RecInode *rec,
                      dfs_error_t *err)
{
    tracked_t bucket;
    const int rc = rec->bucket && !rec->orphan
                       ? bucket_read (view, arena, rec->bucket, &bucket, err)
                       : 0;

    return rc <= 0 ? rc : bucket.rec->settings->lifecycle != NULL;
}

/* Finds the key of VERSION, which may also be a hidden directory. Returns 1, 0 if no
 * rule can apply to the key, or a negative code. */
static int read_key (view_t *view, arena_t *arena, const version_t *version,
                     version_key_t *key, key_facts_t *facts, dfs_error_t *err)
{
    place_t at;
    int rc = has_rules (view, arena, version->rec, err);

    if (rc > 0)
        rc = version_key_of_inode (view, arena, version->inode, key, err);
    if (rc <= 0)
        return rc;
    facts->lifecycle = key->bucket.rec->settings->lifecycle;
    facts->text = version_key_text (arena, key);
    if (!facts->lifecycle || !facts->text)
        return 0;
    rc = version_key_place (view, arena, key, &at, err);
    if (rc < 0)
        return rc;
    facts->has_current = rc > 0 && at.inode && at.type == DFS__FILE_TYPE__FILE_REGULAR;
    rc = mirror_contains (view, arena, at.parent, err);
    return rc < 0 ? rc : !rc;
}

/* Sets plan->due for the hidden plan->version, which has ABOVE newer hidden versions.
 */
static int plan_hidden (view_t *view, arena_t *arena, const key_facts_t *facts,
                        uint32_t above, expiry_plan_t *plan, dfs_error_t *err)
{
    const Dfs__RecInode *rec = plan->version.rec;
    const uint64_t written = inode_written (rec);
    rule_subject_t subject = expiry_subject (TARGET_NONCURRENT, facts->text, rec);
    version_t older;

    plan->due = EXPIRY_NEVER;
    if (above > 0 || facts->has_current) {
        subject.since = rec->noncurrent_ns > written ? rec->noncurrent_ns : written;
        subject.newer = above - !facts->has_current;
    } else {
        const int rc =
            version_older (view, arena, rec->parent, version_number (rec), &older, err);
        if (rc != 0 || !rec->marker)
            return rc < 0 ? rc : 0;
        subject.target = TARGET_EXPIRED_MARKER;
    }
    plan->target = subject.target;
    plan->unlocked = object_lock_end (rec);
    plan->due = rules_due (facts->lifecycle, &subject, NULL);
    if (rec->lock && rec->lock->awaits_date && rec->lock->until_ns > plan->due)
        plan->due = rec->lock->until_ns;
    return 0;
}

/* Counts the hidden versions that are newer than REC, but at most MOST. */
static int count_newer (view_t *view, const Dfs__RecInode *rec, uint32_t most,
                        uint32_t *count, dfs_error_t *err)
{
    arena_t *arena = arena_new (EXPIRY_ARENA);
    uint64_t number = version_number (rec);
    version_t newer;
    int rc = 0;

    for (*count = 0; *count < most; ++*count) {
        arena_reset (arena);
        if ((rc = version_newer (view, arena, rec->parent, number, &newer, err)) <= 0)
            break;
        number = version_number (newer.rec);
    }
    arena_destroy (&arena);
    return rc < 0 ? rc : 0;
}

static uint64_t current_due (const Dfs__Lifecycle *lifecycle, const char *key,
                             const Dfs__RecInode *rec, const Dfs__LifecycleRule **rule)
{
    const rule_subject_t subject = expiry_subject (TARGET_CURRENT, key, rec);

    return rules_due (lifecycle, &subject, rule);
}

int expiry_plan (view_t *view, arena_t *arena, uint64_t inode, expiry_plan_t *out,
                 dfs_error_t *err)
{
    key_facts_t facts;
    uint32_t above;

    *out = (expiry_plan_t){.due = EXPIRY_NEVER, .version.inode = inode};
    int rc = inode_read (view, arena, inode, &out->version.rec, err);
    if (rc <= 0)
        return rc;
    const Dfs__RecInode *rec = out->version.rec;
    if (rec->type == DFS__FILE_TYPE__FILE_SYMLINK)
        return expiry_plan_upload (view, arena, out, err);
    if (rec->type != DFS__FILE_TYPE__FILE_REGULAR)
        return 0;
    rc = read_key (view, arena, &out->version, &out->key, &facts, err);
    if (rc <= 0)
        return rc;
    if (!rec->hidden) { /* its lock is no obstacle, because it only gets a marker */
        out->target = TARGET_CURRENT;
        out->due = current_due (facts.lifecycle, facts.text, rec, NULL);
        return 0;
    }
    rc = count_newer (view, rec, rules_newer_max (facts.lifecycle) + 1, &above, err);
    return rc < 0 ? rc : plan_hidden (view, arena, &facts, above, out, err);
}

uint64_t expiry_plan_time (const expiry_plan_t *plan, uint64_t time, uint64_t running)
{
    if (plan->unlocked <= running)
        return plan->due;
    const uint64_t left = plan->unlocked - running;
    const uint64_t end = left < EXPIRY_NEVER - time ? time + left : EXPIRY_NEVER;

    return plan->unlocked == UINT64_MAX ? EXPIRY_NEVER
           : end > plan->due            ? end
                                        : plan->due;
}

int expiry_describe (view_t *view, arena_t *scratch, const Dfs__RecInode *rec,
                     arena_t *arena, Dfs__Attr *attr, dfs_error_t *err)
{
    const Dfs__LifecycleRule *rule = NULL;
    version_key_t key;

    if (view->at || rec->hidden || rec->type != DFS__FILE_TYPE__FILE_REGULAR)
        return 0;
    int rc = has_rules (view, scratch, rec, err);
    if (rc > 0)
        rc = version_key_of_inode (view, scratch, attr->inode, &key, err);
    if (rc <= 0 || !key.bucket.rec->settings->lifecycle)
        return view->broken ? rc : 0;
    Dfs__Lifecycle lifecycle = *key.bucket.rec->settings->lifecycle;
    const char *text = version_key_text (scratch, &key);

    lifecycle.day_ns = 0;
    const uint64_t due = text ? current_due (&lifecycle, text, rec, &rule) : 0;
    if (!rule)
        return 0;
    const char *id = rule->id ? rule->id : "";
    set_field (attr, expires_ns, due);
    attr->expiry_rule = arena_dup (arena, id, strlen (id));
    return attr->expiry_rule ? 0 : refuse (err, DFS_ENOMEM);
}

/* --- rows --- */

static int queue (op_t *op, const expiry_plan_t *plan, dfs_error_t *err)
{
    return expiry_set (
        op, plan->version.inode,
        expiry_plan_time (plan, op_confirmed (op), op->ns->counters[C_RUNNING]), err);
}

int expiry_update (op_t *op, uint64_t inode, dfs_error_t *err)
{
    arena_t *arena = arena_new (EXPIRY_ARENA);
    expiry_plan_t plan;
    int rc = expiry_plan (op->view, arena, inode, &plan, err);

    if (rc == 0)
        rc = queue (op, &plan, err);
    else if (!op->view->broken)
        rc = expiry_set (op, inode, op_confirmed (op) + EXPIRY_RETRY_NS, err);
    arena_destroy (&arena);
    return rc;
}

/* Recomputes the rows of the newest versions in the hidden directory DIR. */
static int update_newest (op_t *op, const key_facts_t *facts, uint64_t dir,
                          dfs_error_t *err)
{
    const uint32_t n = rules_newer_max (facts->lifecycle) + 2;
    arena_t *arena = arena_new (EXPIRY_ARENA);
    uint64_t number = UINT64_MAX;
    int rc = 0;

    for (uint32_t i = 0; rc == 0 && i < n; i++) {
        expiry_plan_t plan = {0};
        arena_reset (arena);
        if ((rc = version_older (op->view, arena, dir, number, &plan.version, err)) <=
            0)
            break;
        number = version_number (plan.version.rec);
        rc = plan_hidden (op->view, arena, facts, i, &plan, err);
        if (rc == 0)
            rc = queue (op, &plan, err);
    }
    arena_destroy (&arena);
    return rc;
}

/* Recomputes the rows of other versions that CHANGED may have made due earlier. */
static int update_key (op_t *op, const version_t *changed, dfs_error_t *err)
{
    arena_t *arena = arena_new (EXPIRY_ARENA);
    version_key_t key;
    key_facts_t facts;
    uint64_t dir;
    int rc = read_key (op->view, arena, changed, &key, &facts, err);

    if (rc > 0)
        rc = version_dir (op->view, arena, &key, &dir, err);
    if (rc > 0)
        rc = update_newest (op, &facts, dir, err);
    arena_destroy (&arena);
    return op->view->broken ? rc : 0;
}

/* Without rules, a row that the inode may still have stays until its time. */
static int follow_change (op_t *op, uint64_t inode, dfs_error_t *err)
{
    arena_t *arena = op->ns->leaf;
    version_t changed = {.inode = inode};

    arena_reset (arena);
    int rc = inode_read (op->view, arena, inode, &changed.rec, err);
    if (rc <= 0)
        return rc;
    if (changed.rec->type != DFS__FILE_TYPE__FILE_SYMLINK) {
        rc = has_rules (op->view, arena, changed.rec, err);
        if (rc <= 0 || (rc = update_key (op, &changed, err)) < 0)
            return rc;
    }
    return expiry_update (op, inode, err);
}

int expiry_finish (op_t *op, dfs_error_t *err)
{
    int rc = 0;

    if (op->notes && table_size (op->view, T_BUCKET) > 0)
        for (const expiry_note_t *note = op->notes; rc == 0 && note; note = note->next)
            rc = note->rescan ? expiry_scan_start (op, note->inode, err)
                              : follow_change (op, note->inode, err);
    op->notes = NULL;
    return rc;
}
