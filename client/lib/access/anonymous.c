/* SPDX-License-Identifier: MPL-2.0 */
/* Creates links, and lists, revokes and limits them and public ACLs. Any thread may
 * call these functions, and the callbacks run in that thread. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/access/password.h"
#include "client/lib/access/users.h"
#include "client/lib/dfs_people.h"
#include "client/lib/internal.h"
#include "client/lib/session/client.h"
#include "common/memory.h"
#include "msgs/public_grant.h"
#include "msgs/transport/envelope.h"

enum { ENTRIES_MAX = 1000 };

typedef struct search {
    dfs_t *dfs;
    const char *top;
    dfs_anonymous_f *each;
    void *arg;
    dfs_link_limits_t limits;
    size_t entries;
    bool recursive, partial;
    dfs_error_t why;
    int code;
} search_t;

static dfs_link_terms_t terms_of (const Dfs__OutsideGrant *row)
{
    const Dfs__LinkTerms *terms = row->terms;

    return !terms ? (dfs_link_terms_t){0}
                  : (dfs_link_terms_t){.kind = (enum dfs_link_kind)terms->kind,
                                       .has_password = terms->password != NULL,
                                       .max_bytes = terms->max_bytes,
                                       .max_files = terms->max_files,
                                       .bytes = row->received_bytes,
                                       .files = row->received_files};
}

static int report_page (search_t *self, const Dfs__OutsideGrants *page,
                        Dfs__Rights *next)
{
    int rc = 0;

    self->limits.lifetime_ns = page->limits->lifetime_ns;
    self->limits.forbidden = page->limits->forbidden;
    snprintf (self->limits.who, sizeof self->limits.who, "%s", page->who);
    next->has_outside_after = page->more && page->n_grants > 0 && self->each;
    for (size_t i = 0; rc >= 0 && self->each && i < page->n_grants; i++) {
        const Dfs__OutsideGrant *row = page->grants[i];
        char *path = memory_strndup ((const char *)row->path.data, row->path.len);
        const dfs_link_terms_t terms = terms_of (row);
        const dfs_anonymous_t grant = {.path = path,
                                       .link = row->link,
                                       .by = row->by,
                                       .expires_ns = row->expires_ns,
                                       .right = (enum dfs_right)row->right,
                                       .directory = row->directory,
                                       .suspended = row->suspended,
                                       .terms = row->terms ? &terms : NULL};

        rc = self->each (&grant, self->arg, &self->why);
        next->outside_after = row->id;
        free (path);
    }
    return rc < 0 ? rc : 0;
}

static int query (search_t *self, const char *path, uint32_t scope)
{
    Dfs__Rights *request =
        MESSAGE (Rights, rights, .path = BYTES (path), WITH (outside, scope));
    int rc;

    do {
        SCOPED Dfs__RightsReply *reply = NULL;

        if ((rc = client_ask (self->dfs, request, &reply, &self->why)) == 0)
            rc = reply->outside
                     ? report_page (self, reply->outside, request)
                     : fail (&self->why, DFS_EVERSION,
                             "brokers before dfs 0.5.0 do not list public ACLs and "
                             "download links");
    } while (rc == 0 && request->has_outside_after);
    return rc;
}

static int visit (const char *name, const dfs_stat_t *st, const tree_entry_t *extra,
                  void *arg)
{
    search_t *self = arg;

    if (!self->recursive && ++self->entries > ENTRIES_MAX)
        return 1;
    self->partial |= self->recursive && extra->denied;
    if (!*name || st->type == DFS_SYMLINK || extra->xattrs.n == 0)
        return 0;
    char *path =
        memory_printf ("%s/%s", strcmp (self->top, "/") ? self->top : "", name);
    const int rc = query (self, path, OUTSIDE_ACL);
    free (path);
    return self->code = rc == DFS_ENOENT ? 0 : rc;
}

int dfs_anonymous_list (dfs_t *dfs, const char *path, enum dfs_scope scope,
                        dfs_anonymous_f *each, void *arg, dfs_error_t *err)
{
    search_t self = {.dfs = dfs,
                     .top = path,
                     .each = each,
                     .arg = arg,
                     .recursive = scope == DFS_SCOPE_TREE};
    const dfs_list_options_t options = {.recursive = self.recursive};
    dfs_stat_t st = {0};
    int rc = self.code = query (
        &self, path, scope == DFS_SCOPE_LINKS ? OUTSIDE_TREE : OUTSIDE_SELF + scope);

    if (rc == 0 && (self.recursive || scope == DFS_SCOPE_ENTRIES) &&
        (rc = dfs_stat (dfs, path, true, &st, err)) == 0 && st.type == DFS_DIRECTORY)
        rc =
            list_with_xattrs (dfs, path, &options, PUBLIC_ACL_XATTR, visit, &self, err);
    dfs_stat_clear (&st);
    return self.code < 0 ? fail_from (err, self.code, &self.why)
           : rc          ? rc
                         : self.partial;
}

int dfs_anonymous_revoke (dfs_t *dfs, const dfs_anonymous_t *grant, dfs_error_t *err)
{
    Dfs__Xattr *acl = MESSAGE (Xattr, xattr, .name = BYTES (PUBLIC_ACL_XATTR),
                               WITH (if_present, true));
    const Dfs__Op *op =
        OP (setattr, .path = BYTES (grant->path), .xattrs = &acl, .n_xattrs = 1);
    const int rc = grant->link ? dfs_program_remove (dfs, grant->link, err)
                               : client_change (dfs, op, err);

    return rc != DFS_EPERM ? rc
                           : fail (err, rc,
                                   "you may not revoke %s of %s: ask %s or a manager "
                                   "of the directory",
                                   grant->link ? grant->link : "the public ACL",
                                   grant->path, grant->by);
}

/* Sends BODY. With a PASSWORD, it then repeats the request with the hash of that. */
static int find_link (dfs_t *dfs, Dfs__Users body, const char *password,
                      dfs_web_link_t *link, dfs_error_t *err)
{
    SCOPED Dfs__UsersReply *found = NULL;
    uint8_t hash[DIGEST_LEN];
    int rc = client_ask (dfs, &body, &found, err);
    const Dfs__OutsideGrant *row = found ? found->web_link : NULL;
    if (!row || !row->terms || !row->link || !found->secret || !found->identity ||
        found->n_users != 1)
        rc = rc < 0 ? rc : fail_reply (err);
    else if (password && row->terms->password) {
        message_set (&body, link_password, ((ProtobufCBinaryData){sizeof hash, hash}));
        if ((rc = password_hash (password, row->terms->password, hash, err)) == 0)
            rc = find_link (dfs, body, NULL, link, err);
        explicit_bzero (hash, sizeof hash);
    } else {
        dfs_credential_t *to = &link->credential;

        snprintf (link->id, sizeof link->id, "%s", body.web_link);
        snprintf (link->name, sizeof link->name, "%s", row->link);
        snprintf (to->secret, sizeof to->secret, "%s", found->secret);
        snprintf (to->identity, sizeof to->identity, "%s", found->identity);
        link->path = memory_strndup ((const char *)row->path.data, row->path.len);
        link->owner = found->users[0]->owner;
        link->expires_ns = row->expires_ns;
        link->suspended = row->suspended;
        link->terms = terms_of (row);
    }
    return rc;
}

int dfs_web_link_find (dfs_t *dfs, const char *id, const char *password,
                       dfs_web_link_t *link, dfs_error_t *err)
{
    *link = (dfs_web_link_t){0};
    return find_link (dfs, *MESSAGE (Users, users, .web_link = message_text (id)),
                      password, link, err);
}

int dfs_web_link_add (dfs_t *dfs, const char *name, const char *path,
                      const dfs_link_terms_t *terms, const char *password,
                      uint64_t expires_ns, dfs_web_link_t *link, dfs_error_t *err)
{
    char id[PROGRAM_KEY_ID_LEN + 1];
    new_password_t hashed;
    int rc = password ? password_make (&hashed, password, err) : 0;

    *link = (dfs_web_link_t){0};
    program_keys_make_id (id);
    Dfs__LinkTerms *wanted = MESSAGE (LinkTerms, link_terms, .kind = terms->kind,
                                      .password = password ? &hashed.record : NULL,
                                      NONZERO (max_bytes, terms->max_bytes),
                                      NONZERO (max_files, terms->max_files));
    const Dfs__Op *op =
        OP (key_edit, .name = message_text (name), .access = id, .link = wanted,
            WITH (path, BYTES (path)), WITH (most, DFS__RIGHT__RIGHT_READ),
            WITH (expires_ns, expires_ns));
    if (rc < 0 || (rc = client_change (dfs, op, err)) < 0)
        return rc;
    if ((rc = dfs_web_link_find (dfs, id, NULL, link, err)) < 0)
        dfs_program_remove (dfs, name, &(dfs_error_t){0});
    return rc;
}

int dfs_link_limits (dfs_t *dfs, const dfs_link_limits_t *wanted,
                     dfs_link_limits_t *limits, dfs_error_t *err)
{
    search_t self = {.dfs = dfs, .limits = wanted ? *wanted : (dfs_link_limits_t){0}};
    Dfs__LinkLimits *links =
        MESSAGE (LinkLimits, link_limits, WITH (lifetime_ns, self.limits.lifetime_ns),
                 WITH (forbidden, self.limits.forbidden));
    const Dfs__Op *op = OP (limit_set, .name = self.limits.who, .links = links,
                            .limit = MESSAGE (RateLimit, rate_limit));
    int rc = wanted ? client_change (dfs, op, &self.why) : 0;

    if (rc == 0)
        rc = query (&self, "/", OUTSIDE_ACL);
    *limits = self.limits;
    return rc < 0 ? fail_from (err, rc, &self.why) : 0;
}

uint32_t dfs_broker_level (dfs_t *dfs)
{
    return client_facts (dfs).level_max;
}
