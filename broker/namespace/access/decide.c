/* SPDX-License-Identifier: MPL-2.0 */
/* Makes the one decision about access. Its result is part of the result of a log entry,
 * so a change of a rule needs a new format level. */
#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/multipart.h"
#include "broker/namespace/db/catalog.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/hardlinks.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/records/open_files.h"
#include "broker/namespace/versions/version_key.h"
#include "common/units.h"
#include "msgs/auth/key_grant.h"

#define RECENT_NS     (24ULL * 3600 * SEC)
#define LINKS_CHECKED 1000 /* directories checked for one hard-linked file */

const access_rule_t access_rules[] = {
    [ACCESS_ADMIN] = {MANAGE, MANAGE, 0, 0},
    [ACCESS_DELIVER] = {MANAGE, MANAGE, 0, 0},
    [ACCESS_STAT] = {READ, READ, 0, ON_WAY},
    [ACCESS_READ] = {READ, READ, MODE_R, ON_ITSELF | ON_WAY},
    [ACCESS_KEY] = {READ, READ, 0, ON_ITSELF | ON_WAY},
    [ACCESS_HISTORY] = {READ, READ, 0, ON_WAY},
    [ACCESS_ENSURE] = {READ, ADD, 0, WRITES | ON_NEW_NAME | ON_WAY},
    [ACCESS_ADD] = {ADD, ADD, 0, WRITES | ON_NEW_NAME | ON_NAME},
    [ACCESS_PUT] = {WRITE, ADD, MODE_W, WRITES | ON_NEW_NAME},
    [ACCESS_REPLACE] = {WRITE, ADD, 0, WRITES | ON_NEW_NAME | ON_NAME},
    /* A restore checks the modes of each name itself. */
    [ACCESS_RESTORE_FROM] = {WRITE, ADD, 0, 0},
    [ACCESS_RESTORE_TO] = {WRITE, ADD, 0, WRITES | ON_NEW_NAME | ON_TREE},
    [ACCESS_CHANGE] = {WRITE, WRITE, MODE_W, WRITES | ON_ITSELF},
    [ACCESS_REMOVE] = {WRITE, WRITE, 0, WRITES | ON_NEW_NAME | ON_NAME},
    [ACCESS_REMOVE_TREE] = {WRITE, WRITE, 0, WRITES | ON_NAME | ON_TREE},
    [ACCESS_MANAGE] = {MANAGE, MANAGE, 0, ON_ITSELF},
    /* The parent counts, so that users cannot raise their own limit. */
    [ACCESS_SET_QUOTA] = {MANAGE, MANAGE, 0, 0},
    [ACCESS_READ_IN] = {READ, READ, MODE_R | MODE_X, ON_PARENT},
    [ACCESS_ADD_IN] = {ADD, ADD, MODE_R | MODE_X, ON_PARENT},
    [ACCESS_WRITE_IN] = {WRITE, WRITE, MODE_R | MODE_X, ON_PARENT},
    [ACCESS_MANAGE_IN] = {MANAGE, MANAGE, MODE_R | MODE_X, ON_PARENT},
    [ACCESS_WRITE_TREE] = {WRITE, WRITE, 0, ON_PARENT | ON_TREE},
    [ACCESS_READ_VERSIONS] = {READ, READ, MODE_R | MODE_X, ON_PARENT},
    [ACCESS_FOLLOW] = {READ, READ, MODE_X, ON_PARENT},
    [ACCESS_MODE_READ] = {0, 0, MODE_R, 0},
    [ACCESS_MODE_LIST] = {0, 0, MODE_R | MODE_X, 0},
    [ACCESS_MODE_WRITE] = {0, 0, MODE_W, 0},
    [ACCESS_OWN] = {0, 0, MODE_OWNER, 0},
    [ACCESS_S3] = {0, 0, 0, 0},
};

/* --- the subject --- */

decision_t decision_begin (view_t *view, arena_t *arena, subject_t subject,
                           const place_t *at, unsigned action, dfs_error_t *err)
{
    const Dfs__User *key = principal_program_key (view->catalog, subject.user);
    const uint32_t person = key ? key->owner : subject.user;
    const bool admin = principal_is_admin (view->catalog, person);
    const bool folder =
        key && view->level >= FEATURE_OUTSIDERS && link_opens_folder (key);
    const bool anonymous = folder || (key && key->anonymous);
    const Dfs__User *ids = anonymous ? NULL : catalog_user (view->catalog, person);

    return (decision_t){
        .view = view,
        .arena = arena,
        .err = err,
        .subject = subject,
        .key = subject.granted ? NULL : key,
        .person = person,
        .admin = admin,
        /* The kernel of a mount checks the modes. */
        .exempt = action & ACCESS_NO_MODES || (admin && !anonymous) ||
                  (key && key->mount) || (ids && ids->has_uid && ids->uid == 0),
        .ids = ids,
        .top = folder ? key->dir : ROOT_INODE,
        .at = at,
        .action = action & ~(unsigned)(ACCESS_NO_MODES | ACCESS_ONLY_MODES)};
}

static bool is_active (decision_t *d)
{
    if (!d->subject.live)
        return true;
    const Dfs__User *key = d->key, *person = catalog_user (d->view->catalog, d->person);
    if (key && key->expires_ns && key->expires_ns <= d->subject.now)
        d->verdict.limit.cause = CAUSE_EXPIRED;
    else if ((key && (key->disabled || key->removed)) ||
             (person && (person->disabled || person->removed)))
        d->verdict.limit.cause = CAUSE_DISABLED;
    else
        return true;
    return false;
}

static bool has_caller (const decision_t *d)
{
    return d->subject.caller && d->view->level >= FEATURE_MAPPED_CALLERS;
}

/* --- the permission on the object --- */

/* A noncurrent version has the permission of the deepest existing directory of its key.
 */
static int permission_of_version (decision_t *d)
{
    decision_t versions = *d;
    version_key_t key;
    place_t at;
    int rc = version_key_of_inode (d->view, d->arena, d->at->inode, &key, d->err);

    if (rc <= 0 || (rc = version_key_place (d->view, d->arena, &key, &at, d->err)) < 0)
        return rc;
    versions.at = &at;
    versions.action = ACCESS_READ_VERSIONS;
    rc = permissions_in (&versions, at.parent, &d->verdict);
    if (rc > 0 && modes_restrict (d) && (rc = modes_decide (&versions)) == 0)
        d->verdict.right = 0;
    return rc;
}

/* Finds the permission in the directory that contains, or last contained, the object.
 */
static int find_permission (decision_t *d, bool itself)
{
    const place_t *at = d->at;
    Dfs__RecInode *rec;
    uint64_t dir = place_is_directory (at) && (itself || at->inode == ROOT_INODE)
                       ? at->inode
                       : at->parent;
    int rc =
        dir || !at->inode ? 0 : inode_read (d->view, d->arena, at->inode, &rec, d->err);

    if (rc <= 0)
        return rc < 0 ? rc : permissions_in (d, dir, &d->verdict);
    if (rec->hidden)
        return permission_of_version (d);
    if (!rec->orphan || !rec->last_parent)
        return permissions_in (d, rec->parent, &d->verdict);
    view_t latest = *d->view;
    decision_t orphan = *d;
    latest.at = INT64_MAX; /* includes deleted directories, as the history does */
    orphan.view = &latest;
    rc = open_files_orphan_dir (d->view, d->arena, rec, &dir, d->err);
    if (rc == 0)
        rc = permissions_in (&orphan, dir, &d->verdict);
    d->view->broken |= latest.broken;
    return rc;
}

/* A file that is addressed by its number has the highest permission of its names. */
static int raise_by_links (decision_t *d)
{
    uint64_t dir = 0;

    for (int i = 0; i < LINKS_CHECKED; i++) {
        access_verdict_t here;
        int rc = hardlinks_next (d->view, d->at->inode, &dir, d->err);

        if (rc <= 0 || (rc = permissions_in (d, dir, &here)) < 0)
            return rc;
        if (here.right > d->verdict.right)
            d->verdict = here;
    }
    return 0;
}

/* Applies the one-day rule. A key qualifies only for the inodes that it wrote itself.
 */
static int is_recent_own (decision_t *d)
{
    const uint64_t now = d->subject.now;
    Dfs__RecInode *rec;
    const int rc = inode_read (d->view, d->arena, d->at->inode, &rec, d->err);

    if (rc <= 0 || !rec->has_born_ns || now >= rec->born_ns + RECENT_NS ||
        (now && rec->born_ns > now + RECENT_NS))
        return rc < 0 ? rc : 0;
    /* A mount creates entries for other users. */
    if (d->key && !d->key->mount && inode_owner (rec) != d->person &&
        d->view->level >= FEATURE_RECENT_OWNER)
        return 0;
    d->verdict.grant.cause = CAUSE_RECENT;
    return d->key ? (rec->via ? rec->via : rec->by) == d->key->id
                  : inode_owner (rec) == d->person;
}

static int leads_to_readable (decision_t *d)
{
    uint64_t *visible;
    size_t n;
    int rc = permissions_in (d, d->at->inode, &d->verdict);

    if (rc != 0)
        return rc < 0 ? rc : 1;
    /* A key that may use the directory without listing it must not see it as empty. */
    if (d->key && d->key->n_grants && d->action != ACCESS_STAT &&
        (rc = credential_actions (d, d->at->inode)) != 0 &&
        (rc < 0 || !(rc & KEY_LIST)))
        return rc < 0 ? rc : 0;
    rc = access_visible_dirs (d->view, d->arena, d->subject.user, &visible, &n, d->err);
    return rc < 0 ? rc : access_dirs_contain (visible, n, d->at->inode);
}

static int is_permitted_on_object (decision_t *d, int need, unsigned flags)
{
    const place_t *at = d->at;
    const bool directory = place_is_directory (at), tree = directory && flags & ON_TREE;
    const uint32_t user = d->key ? d->key->id : d->person;
    access_verdict_t *verdict = &d->verdict;
    int rc = find_permission (d, flags & ON_ITSELF);

    if (rc < 0)
        return rc;
    if (directory && (d->action == ACCESS_REMOVE || d->action == ACCESS_REMOVE_TREE) &&
        (rc = multipart_pins (d->view, d->arena, at->inode, d->err)) != 0)
        return rc < 0 ? rc
                      : access_everywhere (d->view, d->arena, SUBJECT (user),
                                           ACCESS_REMOVE);
    if (verdict->right < need && at->inode && !at->parent && !directory && !d->view->at)
        rc = raise_by_links (d);
    if (verdict->right >= need && tree)
        rc = permissions_in_tree (d, at->inode, verdict);
    if (rc < 0 || verdict->right >= need)
        return rc < 0 ? rc : 1;
    if (d->action == ACCESS_REMOVE_TREE)
        return multipart_may_remove (d->view, d->arena, user, at, d->subject.now,
                                     d->err);
    if (need == WRITE && verdict->right == ADD && at->inode && !tree)
        return is_recent_own (d);
    return directory && flags & ON_WAY ? leads_to_readable (d) : 0;
}

int decision_is_permitted (decision_t *d)
{
    const access_rule_t *rule = &access_rules[d->action];
    const place_t *at = d->at;
    const int need = at->inode ? rule->existing : rule->missing;

    if (d->admin && d->person == d->subject.user) {
        d->verdict = (access_verdict_t){.right = MANAGE, .grant.cause = CAUSE_ADMIN};
        return 1;
    }
    if (d->action == ACCESS_DELIVER)
        return principal_is_gateway (d->view->catalog, d->subject.user);
    if (d->action == ACCESS_ADMIN ||
        (d->action == ACCESS_SET_QUOTA && at->inode == ROOT_INODE))
        return 0;
    /* The permissions of a parent that no longer exists need their own decision. */
    if (at->rest_len > 0 &&
        (d->action == ACCESS_HISTORY || (d->action == ACCESS_RESTORE_FROM &&
                                         d->view->level < FEATURE_RESTORE_PARENTS)))
        return 0;
    if (!(rule->flags & ON_PARENT))
        return is_permitted_on_object (d, need, rule->flags);
    const int right = rule->flags & ON_TREE
                          ? permissions_in_tree (d, at->parent, &d->verdict)
                          : permissions_in (d, at->parent, &d->verdict);
    return right < 0 ? right : right >= need;
}

/* Where modes are enforced, a mount gives its caller at most that user's permission. */
static int is_caller_permitted (decision_t *d)
{
    const subject_t *mount = &d->subject;
    const subject_t caller = {.user = mount->caller,
                              .now = mount->now,
                              .live = true,
                              .host =
                                  mount->caller == PRINCIPAL_ANYONE ? mount->user : 0,
                              .local = mount->local};
    /* Without the groups of the caller, only the mount's kernel can check modes. */
    const unsigned modes = caller.local && caller.local->n_gids ? 0 : ACCESS_NO_MODES;
    access_verdict_t verdict;
    int rc = modes_cover (d->view, d->arena, d->at, d->err);

    if (rc <= 0)
        return rc < 0 ? rc : 1;
    rc = access_decide (d->view, d->arena, caller, d->at, d->action | modes, &verdict,
                        d->err);
    if (rc == 0 || verdict.right < d->verdict.right)
        d->verdict = verdict;
    return rc;
}

/* An outsider passes the modes both as one of the others, and as the author of its
 * grant or link. The author alone decides about the folder that a link names. */
static int passes_modes (decision_t *d)
{
    const int rc = modes_decide (d);

    if (rc <= 0 || d->ids || d->person == d->subject.user ||
        d->view->level < FEATURE_PUBLIC_RECORDS)
        return rc;
    decision_t author = decision_begin (d->view, d->arena, SUBJECT (d->person), d->at,
                                        d->action, d->err);
    return author.exempt ? 1 : modes_decide (&author);
}

/* A hard-linked file that is addressed by its number needs one name that passes all
 * checks. *DIR stays 0 if the file has a single name. */
static int decide_by_names (const decision_t *d, unsigned action, uint64_t *dir,
                            access_verdict_t *verdict)
{
    place_t name = *d->at;
    int rc = 0;

    for (int i = 0; rc == 0 && i < MODE_LINKS_MAX; i++) {
        if ((rc = hardlinks_next (d->view, name.inode, dir, d->err)) <= 0)
            break;
        name.parent = *dir;
        rc = access_decide (d->view, d->arena, d->subject, &name, action, verdict,
                            d->err);
    }
    return rc;
}

/* --- the decision --- */

int access_decide (view_t *view, arena_t *arena, subject_t subject,
                   const place_t *object, unsigned action, access_verdict_t *verdict,
                   dfs_error_t *err)
{
    decision_t d = decision_begin (view, arena, subject, object, action, err);
    const bool needs_permission =
        access_rules[d.action].existing && !(action & ACCESS_ONLY_MODES);
    int rc = is_active (&d);

    if (rc > 0 && needs_permission && object->inode && !object->parent &&
        !place_is_directory (object) && !view->at &&
        view->level >= FEATURE_TRANSFER_RULES && table_size (view, T_LINK) > 0 &&
        (has_caller (&d) || !d.exempt) && acl_any_enforces (view, arena)) {
        uint64_t dir = 0;
        const int allowed = decide_by_names (&d, action, &dir, verdict);

        if (allowed < 0 || dir)
            return allowed;
    }
    if (rc > 0 && needs_permission)
        rc = decision_is_permitted (&d);
    if (rc > 0 && needs_permission && token_narrows (&d))
        rc = token_permits (&d);
    if (rc > 0 && needs_permission && has_caller (&d))
        rc = is_caller_permitted (&d);
    if (d.action == ACCESS_S3)
        rc = rc > 0 && credential_allows_s3 (&d);
    else if (rc > 0 && modes_restrict (&d) && (rc = passes_modes (&d)) == 0) {
        d.verdict.right = 0;
        d.verdict.limit.cause = CAUSE_MODE;
    }
    if (rc > 0 && view->at && view->level >= FEATURE_HISTORY_HEIRS &&
        access_rules[d.action].mode == MODE_R && object->inode)
        rc = heirs_decide (&d, !(action & ACCESS_ONLY_MODES));
    if (verdict)
        *verdict = d.verdict;
    return rc;
}

bool access_everywhere (view_t *view, arena_t *arena, subject_t subject,
                        unsigned action)
{
    if (!subject.caller && principal_is_admin (view->catalog, subject.user))
        return true;
    decision_t d = decision_begin (view, arena, subject, NULL, action, NULL);
    const access_rule_t *rule = &access_rules[d.action];
    const int need = rule->flags & WRITES ? WRITE : rule->existing;

    if (!is_active (&d) || modes_restrict (&d))
        return false;
    if (!need || action & ACCESS_ONLY_MODES)
        return true;
    if (has_caller (&d) && acl_any_enforces (view, arena))
        return false;
    if (token_narrows (&d)) {
        Dfs__User key;
        const decision_t narrow = token_decision (&d, &key);

        if (!permissions_everywhere (&narrow, need))
            return false;
    }
    return need == MANAGE ? d.admin && !d.key : permissions_everywhere (&d, need);
}

int decision_refuse (const access_verdict_t *verdict, dfs_error_t *err)
{
    switch (verdict->limit.cause) {
    case CAUSE_MODE:
        return fail_reason (err, DFS_EPERM, REASON_MODE_DENIES);
    case CAUSE_DISABLED:
    case CAUSE_EXPIRED:
        return fail_reason (err, DFS_EPERM, REASON_ACCESS_REVOKED);
    default:
        return refuse (err, DFS_EPERM);
    }
}

int access_require (view_t *view, arena_t *arena, subject_t subject,
                    const place_t *object, unsigned action, dfs_error_t *err)
{
    access_verdict_t verdict;
    const int rc = access_decide (view, arena, subject, object, action, &verdict, err);

    return rc == 0 ? decision_refuse (&verdict, err) : rc < 0 ? rc : 0;
}

int access_history_filter (const view_t *view, arena_t *arena, uint32_t user,
                           uint64_t dir, dfs_error_t *err)
{
    view_t latest = *view;

    latest.at = INT64_MAX; /* includes deleted directories */
    return access_decide (&latest, arena, SUBJECT (user), INSIDE (dir), ACCESS_READ_IN,
                          NULL, err);
}
