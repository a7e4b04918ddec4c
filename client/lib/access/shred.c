/* SPDX-License-Identifier: MPL-2.0 */
/* Implements dfs_shred, in the calling thread. No change is redirected, so a shred in a
 * mirror or at a remote link never deletes anything in another cluster. */
#include <stdlib.h>
#include <string.h>

#include "client/lib/dfs_past.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/session/at.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/path.h"

enum { EVENTS_MAX = 10000 }; /* the most that a broker reports for a path */

typedef struct survey {
    char path[PATH_MAX_LEN + 1];
    shred_plan_t *plan;
    bool one_root;   /* the broker knows that no other inode is a root of the key */
    const char *top; /* of the listing; "" for the root directory */
    uint64_t *keys;  /* of the directories from TOP to the current entry */
    size_t cap;
    bool finds_copies; /* the copies that mirrors have made of the key */
    char **others;     /* the key roots that may be such copies */
    size_t n_others, cap_others;
    dfs_error_t refusal;
    shred_note_f *note;
    void *arg;
} survey_t;

/* --- the directory and its key --- */

static int result_error (int code, const char *text, dfs_error_t *err)
{
    return fail (err, code, "%.400s", text ? text : dfs_error_text (code));
}

/* The reply describes the directory and its parent. */
static int on_stat (void *arg, const void *body, dfs_error_t *err)
{
    shred_plan_t *plan = ((survey_t *)arg)->plan;
    const Dfs__StatReply *reply = body;

    if (reply->n_results != 2)
        return fail_reply (err);
    Dfs__StatResult *const *results = reply->results;
    for (int i = 0; i < 2; i++)
        if (results[i]->code < 0 || !results[i]->attr)
            return result_error (results[i]->code < 0 ? results[i]->code : DFS_EPROTO,
                                 results[i]->text, err);
    const Dfs__Attr *attr = results[0]->attr, *parent = results[1]->attr;
    if (!attr->key_id)
        return fail (err, DFS_EINVAL, "the path is not encrypted");
    if (attr->type != DFS__FILE_TYPE__FILE_DIRECTORY || attr->key_id == parent->key_id)
        return fail (err, DFS_EINVAL,
                     "the path has no key of its own: name the directory that was "
                     "created with --encrypt");
    plan->key_id = attr->key_id;
    plan->inode = attr->inode;
    plan->version = attr->version;
    return 0;
}

/* The reply to an Open of a directory is a refusal, but it describes the key. */
static int on_opened (void *arg, const void *body, dfs_error_t *err)
{
    survey_t *self = arg;
    const Dfs__Opened *reply = body;

    if (reply->n_results != 1)
        return fail_reply (err);
    const Dfs__OpenResult *result = reply->results[0];
    if (result->code == DFS_ENOKEY)
        return 0;
    if (result->code < 0 && result->code != DFS_EISDIR)
        return result_error (result->code, result->text, err);
    if (!result->key || result->key->key->id != self->plan->key_id)
        return fail (err, DFS_ECONFLICT, "the directory has just been replaced");
    const Dfs__DirKey *key = result->key->key;
    self->plan->kind = key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED
                           ? DFS_KEY_MANAGED
                           : DFS_KEY_END_TO_END;
    self->plan->origin = key->origin ? key->origin : key->id;
    self->one_root = result->key->one_root && key->root == self->plan->inode;
    return 0;
}

/* Describes the directory as it was at version AT, or as it is if AT is 0. */
static int describe (dfs_t *dfs, survey_t *self, uint64_t at, dfs_error_t *err)
{
    const size_t parent_len = (size_t)(strrchr (self->path, '/') - self->path);
    ProtobufCBinaryData paths[2] = {
        {strlen (self->path), (uint8_t *)self->path},
        {parent_len ? parent_len : 1, (uint8_t *)self->path}};
    call_t call;
    int rc = call_begin (&call, dfs, err);

    *self->plan = (shred_plan_t){0};
    if (rc < 0)
        return rc;
    rc = call_ask (&call,
                   MESSAGE (Stat, stat, .paths = paths, .n_paths = 2, NONZERO (at, at)),
                   on_stat, self, err);
    if (rc == 0)
        rc = call_ask (
            &call, MESSAGE (Open, open, .paths = paths, .n_paths = 1, NONZERO (at, at)),
            on_opened, self, err);
    call_end (&call);
    return rc;
}

/* Returns true and fills PLAN if PATH is known to be a key root at version AT. */
static bool describe_other (dfs_t *dfs, const char *path, uint64_t at,
                            shred_plan_t *plan)
{
    survey_t other = {.plan = plan};
    dfs_error_t err;

    return path_normalise (path, strlen (path), other.path, &err) >= 0 &&
           describe (dfs, &other, at, &err) == 0;
}

static int store_last_version (const dfs_event_t *event, void *at)
{
    *(uint64_t *)at = event->version - 1;
    return 1;
}

/* Describes the directory that has the path, or that had it last. */
static int describe_last (dfs_t *dfs, survey_t *self, dfs_error_t *err)
{
    uint64_t at = 0;
    int rc = describe (dfs, self, 0, err);

    self->plan->exists = rc == 0;
    if (rc == DFS_ENOENT && (rc = dfs_history (dfs, self->path, true, 1,
                                               store_last_version, &at, err)) >= 0)
        rc = describe (dfs, self, at, err);
    return rc;
}

/* Describes the directory that had the path at version AT. */
static int describe_earlier (dfs_t *dfs, survey_t *self, uint64_t at, dfs_error_t *err)
{
    dfs_attr_t now;

    /* An older broker would look only at the last directory of the path. */
    if (client_facts (dfs).level < FEATURE_COPIED_KEYS)
        return fail (err, DFS_EVERSION,
                     "a shred at a point in time needs format level %d: run "
                     "'dfs-client admin upgrade'",
                     FEATURE_COPIED_KEYS);
    int rc = describe (dfs, self, at, err);
    const uint64_t key_id = self->plan->key_id;
    if (rc < 0 || dfs_at_stat (dfs, (dfs_at_t){0, self->path}, false, &now, NULL) < 0 ||
        now.key_id != key_id)
        return rc;
    rc = describe_last (dfs, self, err);
    return rc < 0 || self->plan->key_id == key_id
               ? rc
               : fail (err, DFS_ECONFLICT, "the directory has just been replaced");
}

/* --- the other holders of the path --- */

typedef struct holders {
    uint64_t *last_versions; /* of the entries that have left the path */
    size_t n, cap, events;
} holders_t;

static int add_holder (const dfs_event_t *event, void *arg)
{
    holders_t *self = arg;

    self->events++;
    if (event->what == DFS_WHAT_REMOVED || event->what == DFS_WHAT_REPLACED ||
        event->what == DFS_WHAT_MOVED_TO) {
        ARRAY_GROW (self->last_versions, self->cap, self->n);
        self->last_versions[self->n++] = event->version - 1;
    }
    return 0;
}

/* Returns true if PATH at version AT is known to be a key root whose key has ORIGIN or
 * is already destroyed. */
static bool is_covered (dfs_t *dfs, const char *path, uint64_t at, uint64_t origin)
{
    shred_plan_t plan;

    return describe_other (dfs, path, at, &plan) &&
           (plan.kind == DFS_KEY_NONE || plan.origin == origin);
}

/* Sets PLAN->reused, because an erasure covers everything that has had PATH. EXISTS
 * says that the shredded directory still has the path. */
static int find_reuse (dfs_t *dfs, const char *path, bool exists, shred_plan_t *plan,
                       dfs_error_t *err)
{
    holders_t holders = {0};
    dfs_attr_t attr;
    int rc =
        exists ? DFS_ENOENT : dfs_at_stat (dfs, (dfs_at_t){0, path}, false, &attr, err);

    plan->reused = rc == 0;
    if (rc == DFS_ENOENT || rc == DFS_ENOTDIR)
        rc = dfs_history (dfs, path, true, EVENTS_MAX, add_holder, &holders, err);
    plan->reused |= holders.events == EVENTS_MAX;
    /* The state before the shred's own removal may have expired already. */
    const bool alone = plan->exists && holders.n + exists <= 1;
    for (size_t i = 0; !alone && i < holders.n && !plan->reused; i++)
        plan->reused = !is_covered (dfs, path, holders.last_versions[i], plan->origin);
    free (holders.last_versions);
    return rc == DFS_ENOENT ? 0 : rc;
}

/* --- the other directories --- */

static void note_shared (survey_t *self, const char *path)
{
    char shown[300];

    if (self->refusal.code == 0)
        fail (&self->refusal, DFS_ECONFLICT,
              "cannot shred the key, because it also encrypts %s",
              path_escape (path, strlen (path), shown, sizeof shown));
    if (self->note)
        self->note (path, true, self->arg);
}

static int visit (const char *name, const dfs_stat_t *st, const tree_entry_t *extra,
                  void *arg)
{
    survey_t *self = arg;
    char *path = memory_printf ("%s/%s", self->top, name);
    const bool inside = self->plan->exists && path_is_within (path, self->path);

    if (st->type == DFS_DIRECTORY) {
        size_t depth = 1;
        for (const char *p = name; *p; p++)
            depth += *p == '/';
        while (depth >= self->cap)
            ARRAY_GROW (self->keys, self->cap, self->cap);
        self->keys[depth] = extra->key_id;
        const bool is_root = extra->key_id != self->keys[depth - 1];
        const bool same = extra->key_id == self->plan->key_id;
        const bool outside = is_root && !inside && !path_is_within (path, PATH_PARTS);
        if (outside && same)
            note_shared (self, path);
        else if (outside && extra->key_id && self->finds_copies) {
            ARRAY_GROW (self->others, self->cap_others, self->n_others);
            self->others[self->n_others++] = memory_strdup (path);
        } else if (is_root && !same && inside && self->note)
            self->note (path, false, self->arg);
    } else if (inside) {
        self->plan->files++;
        self->plan->bytes += st->size;
    }
    free (path);
    return 0;
}

/* Notes which of the other key roots are copies of the key, and frees their list. */
static void note_copies (dfs_t *dfs, survey_t *self)
{
    for (size_t i = 0; i < self->n_others; i++) {
        shred_plan_t other;
        if (describe_other (dfs, self->others[i], 0, &other) &&
            other.origin == self->plan->origin)
            note_shared (self, self->others[i]);
        free (self->others[i]);
    }
    free (self->others);
}

/* Lists the directory, or the whole cluster if other directories may have the key. */
static int search (dfs_t *dfs, survey_t *self, dfs_error_t *err)
{
    const shred_plan_t *plan = self->plan;
    const dfs_list_options_t options = {.recursive = true};
    dfs_attr_t attr;
    const bool alone =
        plan->kind == DFS_KEY_NONE ||
        (self->one_root && !self->finds_copies &&
         (plan->exists || dfs_at_stat (dfs, (dfs_at_t){plan->inode, ""}, false, &attr,
                                       NULL) == DFS_ENOENT));
    const char *top = alone ? self->path : "/";

    if (alone && !plan->exists)
        return 0;
    int rc = dfs_at_stat (dfs, (dfs_at_t){0, top}, false, &attr, err);
    if (rc < 0)
        return rc;
    if (!alone && attr.key_id == plan->key_id)
        note_shared (self, top);
    self->top = alone ? top : "";
    ARRAY_GROW (self->keys, self->cap, 0);
    self->keys[0] = attr.key_id;
    rc = list_with_extra (dfs, top, &options, visit, self, err);
    free (self->keys);
    note_copies (dfs, self);
    return rc == 0 && self->refusal.code < 0
               ? fail_from (err, self->refusal.code, &self->refusal)
               : rc;
}

/* Refuses an existing directory below the top of a mirror, as the brokers do. */
static int check_mirror (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    char *parent = memory_printf ("%.*s", (int)(strrchr (path, '/') - path), path);
    dfs_rights_t rights = {0};
    const int rc =
        dfs_rights (dfs, *parent ? parent : "/", NULL, &rights, NULL, NULL, err);

    free (parent);
    return rc < 0 || !rights.in_mirror ? rc
                                       : fail (err, DFS_EROFS,
                                               "the path is in a read-only mirror: "
                                               "make the change on the primary");
}

int shred_examine (dfs_t *dfs, const char *path, uint64_t at, bool preview,
                   shred_plan_t *plan, shred_note_f *note, void *arg, dfs_error_t *err)
{
    survey_t self = {.plan = plan, .note = note, .arg = arg};
    int rc = path_normalise (path, strlen (path), self.path, err);

    *plan = (shred_plan_t){0};
    if (rc < 0)
        return rc;
    if (!self.path[1])
        return fail (err, DFS_EINVAL, "cannot shred the key of the root directory");
    rc = at ? describe_earlier (dfs, &self, at, err) : describe_last (dfs, &self, err);
    const conn_facts_t facts = client_facts (dfs);
    /* Only a cluster that has had a mirror can have copies of a key. */
    const bool mirrors = preview && facts.leads && facts.level >= FEATURE_COPIED_KEYS;
    self.finds_copies = mirrors && plan->kind == DFS_KEY_MANAGED;
    if (rc == 0 && mirrors && plan->exists)
        rc = check_mirror (dfs, self.path, err);
    if (rc == 0 && preview)
        rc = find_reuse (dfs, self.path, plan->exists, plan, err);
    return rc < 0 ? rc : search (dfs, &self, err);
}

/* --- destroying --- */

int shred_execute (dfs_t *dfs, const char *path, shred_plan_t *plan,
                   dfs_erase_report_t *report, dfs_error_t *err)
{
    int rc = at_change (dfs,
                        OP (dir_key, .step = DFS__DIR_KEY_STEP__DIR_KEY_SHRED,
                            .path = BYTES (path), WITH (inode, plan->inode)),
                        err);

    *report = (dfs_erase_report_t){0};
    if (rc < 0)
        return rc;
    if (plan->exists) /* a mirror would refuse even the removal of a missing name */
        rc = at_change (dfs,
                        OP (unlink, .path = BYTES (path), WITH (recursive, true),
                            WITH (expected_version, plan->version)),
                        err);
    if (rc == DFS_EROFS) { /* the brokers shred no other directory of a mirror */
        plan->kind = DFS_KEY_NONE;
        return fail (err, rc,
                     "the key is destroyed, but the names remain, because the "
                     "directory is a mirror: run 'dfs-client mirror remove', and "
                     "repeat the shred");
    }
    if (rc == 0 || rc == DFS_ENOENT)
        rc = find_reuse (dfs, path, false, plan, err);
    if (rc == 0 && !plan->reused)
        rc = dfs_erase_and_wait (dfs, path, 0, report, err);
    if (report->state != DFS_ERASE_NOT_STARTED)
        return rc;
    /* If a parent was deleted too, the names stay until the history expires. */
    return rc == 0 || rc == DFS_ENOENT
               ? 0
               : wrap (err, "the key is destroyed, but the names remain");
}

int dfs_shred (dfs_t *dfs, const char *path, dfs_error_t *err)
{
    dfs_erase_report_t report;
    shred_plan_t plan;
    int rc = shred_examine (dfs, path, 0, false, &plan, NULL, NULL, err);

    if (rc < 0)
        return rc;
    rc = shred_execute (dfs, path, &plan, &report, err);
    if (rc == 0 || report.state == DFS_ERASE_NOT_STARTED)
        return rc;
    return rc == DFS_EVERSION ? 0 : wrap (err, "the key is destroyed");
}
