/* SPDX-License-Identifier: MPL-2.0 */
/* Reduces the attributes in a reply to those that its recipient may see. */
#include "broker/namespace/access/decision.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/dir_settings.h"
#include "common/map.h"
#include "msgs/posix_acl.h"
#include "msgs/transport/envelope.h"

static int may_list (const decision_t *d, uint64_t dir)
{
    return access_everywhere (d->view, d->arena, d->subject, ACCESS_READ_IN)
               ? 1
               : access_decide (d->view, d->arena, d->subject, INSIDE (dir),
                                ACCESS_READ_IN, NULL, d->err);
}

/* The hash of the content and the extended attributes, except for ACLs, are for
 * readers. */
static int redact_content (const decision_t *d, Dfs__Attr *attr,
                           const Dfs__RecInode *listed)
{
    /* Such a key may be able to write a file that it cannot read. */
    const bool by_grants = d->key && (d->key->n_grants || token_narrows (d)) &&
                           !listed && attr->type == DFS__FILE_TYPE__FILE_REGULAR;
    size_t kept = 0;

    if (d->view->at
            ? d->admin && d->exempt && !by_grants && !d->subject.caller
            : (d->exempt && !by_grants) || (listed && modes_grant (d, listed, MODE_R)))
        return 0;
    /* A move changes the ctime, so this parent is the directory that was listed. */
    const bool unmoved = listed && listed->nlink == 1 && !listed->hidden &&
                         listed->ctime_ns <= d->view->at_ns;
    const place_t at = {.parent = unmoved ? listed->parent : 0, .inode = attr->inode};
    const int rc =
        access_decide (d->view, d->arena, d->subject, &at,
                       by_grants ? ACCESS_READ : ACCESS_MODE_READ, NULL, d->err);
    if (rc != 0)
        return rc < 0 ? rc : 0;
    attr->has_sha256_tree = false;
    attr->xattrs_hash = attr->ctime_ns; /* it still changes with the attributes */
    for (size_t i = 0; i < attr->n_xattrs; i++)
        if (posix_acl_is_name (attr->xattrs[i]->name.data, attr->xattrs[i]->name.len))
            attr->xattrs[kept++] = attr->xattrs[i];
    attr->n_xattrs = kept;
    return 0;
}

/* Keeps only the remaining amount of a quota. */
static void redact_quota (Dfs__Below *b)
{
    const uint64_t files = b->files + b->directories + b->others;
    const uint64_t bytes_left =
        b->quota_bytes > b->bytes ? b->quota_bytes - b->bytes : 0;
    const uint64_t files_left = b->quota_files > files ? b->quota_files - files : 0;

    /* A limit of 0 means no quota, so an exhausted quota is shown as 1 of 1. */
    b->bytes = b->has_quota_bytes && bytes_left == 0;
    b->quota_bytes = b->bytes ? 1 : bytes_left;
    b->files = b->has_quota_files && files_left == 0;
    b->quota_files = b->files ? 1 : files_left;
    b->chunks = b->directories = b->others = 0;
    b->has_versions = b->has_version_bytes = b->has_markers = b->has_buckets = false;
}

static uint64_t hash_shares (const Dfs__RecAcl *acl)
{
    uint64_t hash = acl->anonymous;

    for (size_t i = 0; i < acl->n_shares; i++)
        hash = map_hash (hash +
                         ((uint64_t)acl->shares[i]->who << 8 | acl->shares[i]->right)) |
               1;
    return hash;
}

/* The gateway needs the kind of a bucket to serve a key for a part of it. The rules of
 * the bucket stay hidden, because they name other prefixes. */
static int redact_bucket (const decision_t *d, Dfs__Attr *attr)
{
    decision_t owner = *d;
    int rc = 0;

    owner.subject.user = d->person;
    if (attr->tracked && d->key && d->key->access &&
        (d->key->n_grants || token_narrows (d)))
        rc = may_list (&owner, attr->inode);
    if (rc > 0) {
        attr->tracked->settings->lifecycle = NULL;
        attr->tracked->settings->notifications = NULL;
    } else
        attr->tracked = NULL;
    return rc < 0 ? rc : 0;
}

static int add_settings (const decision_t *d, Dfs__Attr *attr, bool readable)
{
    uint64_t dir = attr->inode, access_class = 0;
    Dfs__RecAcl *acl;
    dirstat_t row;
    int rc = d->view->at ? dir_settings_resolve (d->view, &dir, d->err) : 0;

    if (rc < 0 || (rc = acl_get (d->view, d->arena, dir, &acl, d->err)) < 0)
        return rc;
    message_tell (attr, closed, rc > 0 && acl->closed);
    const int enforced = acl_classify (d->view, d->arena, dir, &access_class, d->err);
    if (enforced < 0)
        return enforced;
    message_tell (attr, modes_apply, enforced);
    if (enforced && access_caller (d->view, d->subject.user, UINT32_MAX))
        message_set (attr, access_class, access_class);
    message_tell (attr, enforce_modes, rc > 0 && acl->enforce_modes);
    message_tell (attr, denied, !readable);
    if (attr->denied)
        return redact_bucket (d, attr);
    message_tell (attr, shares_hash, rc > 0 ? hash_shares (acl) : 0);
    rc = dirstat_read (d->view, dir, &row, d->err);
    message_tell (attr, quota_bytes, row.n[D_QUOTA_BYTES]);
    message_tell (attr, quota_files, row.n[D_QUOTA_FILES]);
    return rc < 0 ? rc : 0;
}

int access_redact (view_t *view, arena_t *arena, subject_t subject, Dfs__Attr *attr,
                   const Dfs__RecInode *listed, bool settings, dfs_error_t *err)
{
    const bool content =
        attr->n_xattrs || attr->has_sha256_tree || attr->has_xattrs_hash;

    settings &= attr->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    if (!content && !settings && !attr->below && !attr->n_quotas)
        return 0;
    const decision_t d = decision_begin (view, arena, subject, NULL, ACCESS_STAT, err);
    int rc = content ? redact_content (&d, attr, listed) : 0;
    for (size_t i = 0; rc >= 0 && i < attr->n_quotas; i++)
        if ((rc = may_list (&d, attr->quotas[i]->inode)) == 0)
            redact_quota (attr->quotas[i]->below);
    if (rc >= 0 && (attr->below || settings) && (rc = may_list (&d, attr->inode)) == 0)
        attr->below = NULL;
    return rc < 0 ? rc : settings ? add_settings (&d, attr, rc) : 0;
}
