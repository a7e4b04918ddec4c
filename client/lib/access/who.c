/* SPDX-License-Identifier: MPL-2.0 */
/* Asks the brokers who can access a path, and words their reasons for all interfaces.
 * Any thread may call dfs_who, and its callback runs in that thread. */
#include <stdlib.h>

#include "client/lib/dfs_people.h"
#include "client/lib/session/client.h"
#include "common/memory.h"
#include "msgs/access.h"

/* Returns the text for WHY, which the caller frees, and sets out->cause. */
static char *word_reason (const Dfs__AccessRow *row, const Dfs__AccessReason *why,
                          dfs_reason_t *out)
{
    static const char *const rights[] = {"no", "read", "add", "write", "manage"};
    const char *right =
        rights[(unsigned)why->right <= DFS_RIGHT_MANAGE ? why->right : 0];
    const char *person = row->owner ? row->owner : row->name;
    const char *path = out->path ? out->path : "another path";
    const char *who = why->who ? why->who : person;
    const char *credential = row->holder == HOLDER_PUBLIC ? "public grant"
                             : row->holder == HOLDER_LINK ? "link"
                                                          : "key";

#define WORD(name, ...) (out->cause = (name), memory_printf (__VA_ARGS__))
    switch ((enum access_cause)why->cause) {
    case CAUSE_NO_SHARE:
        return WORD ("no-share", "no share gives %s that permission", person);
    case CAUSE_PRIVATE:
        return WORD ("private",
                     "%s is private, and no share in it gives %s that permission", path,
                     person);
    case CAUSE_DISABLED:
        return WORD ("disabled", "%s is disabled", person);
    case CAUSE_EXPIRED:
        return WORD ("expired", "the %s has expired", credential);
    case CAUSE_KEY_LIMIT:
        return WORD ("key-limit", "the %s does not allow that", credential);
    case CAUSE_KEY_SCOPE:
        return WORD ("key-scope", "the %s does not cover that here", credential);
    case CAUSE_MODE:
        return WORD ("mode", "the mode or ACL of %s denies it", path);
    case CAUSE_MIRROR:
        return WORD ("mirror", "a mirror is read-only");
    case CAUSE_ADMIN:
        return WORD ("admin", "%s is an administrator", person);
    case CAUSE_SHARE:
        return WORD ("share", "%s is shared with %s (%s)", path, who, right);
    case CAUSE_RECENT:
        return WORD ("recent", "%s created it less than a day ago", row->name);
    case CAUSE_UPLOAD:
        return WORD ("upload", "it belongs to an unfinished upload of the key");
    case CAUSE_OTHER_NAME:
        return WORD ("other-name", "the file has a hard link at %s", path);
    case CAUSE_ANY_CALLER:
        return WORD ("any-caller", "the mount does not check its callers");
    }
    return WORD ("unknown", "this program is too old to explain reason %u", why->cause);
#undef WORD
}

static int report (const Dfs__AccessRow *row,
                   int (*each) (const dfs_holder_t *holder, void *arg), void *arg)
{
    static const struct {
        const char *word, *relation;
    } kinds[] = {
        [HOLDER_USER] = {"user", "of"},
        [HOLDER_GROUP] = {"group", "of"},
        [HOLDER_KEY] = {"key", "program key of"},
        [HOLDER_ACCESS_KEY] = {"access-key", "S3 key of"},
        [HOLDER_MOUNT] = {"mount", "mount of"},
        [HOLDER_LINK] = {"link", "link from"},
        [HOLDER_PUBLIC] = {"public", "published through S3 by"},
    };
    const size_t n = row->n_reasons;
    const size_t kind =
        row->holder < sizeof kinds / sizeof *kinds ? row->holder : HOLDER_KEY;
    dfs_reason_t *reasons = memory_calloc (n + 1, sizeof *reasons);
    char **texts = memory_calloc (2 * n + 1, sizeof *texts), **end = texts;
    dfs_holder_t holder = {row->name, kinds[kind].word,   row->owner,
                           row->name, n ? reasons : NULL, row->actions};

    if (row->owner)
        holder.label = *end++ =
            memory_printf ("%s (%s %s)", kind == HOLDER_PUBLIC ? "anyone" : row->name,
                           kinds[kind].relation, row->owner);
    for (size_t i = 0; i < n; i++) {
        const Dfs__AccessReason *why = row->reasons[i];

        reasons[i] = (dfs_reason_t){.next = i + 1 < n ? &reasons[i + 1] : NULL,
                                    .who = why->who,
                                    .actions = why->actions,
                                    .allows = (why->actions & row->actions) != 0};
        if (why->path.len > 0)
            reasons[i].path = *end++ = memory_printf ("%.*s", (int)why->path.len,
                                                      (const char *)why->path.data);
        reasons[i].text = *end++ = word_reason (row, why, &reasons[i]);
    }
    const int rc = each (&holder, arg);
    while (end > texts)
        free (*--end);
    free (texts);
    free (reasons);
    return rc;
}

static void describe (const Dfs__RightsReply *page, dfs_who_info_t *info)
{
    info->partial |= page->partial;
    info->modes_apply = page->modes_apply;
    info->notes[0] =
        page->modes_apply
            ? "Modes and ACLs are enforced here. If a mount serves NFS, only the modes "
              "keep its clients from reading and truncating files, even those of a "
              "disabled user."
            : "Modes are not enforced here, so a mount does not check its callers: its "
              "local "
              "users have the access of its key, limited only by the file modes.";
    if (info->partial)
        info->notes[1] = "This list may be incomplete. Only a manager of the directory "
                         "sees the keys and mounts of other users.";
}

int dfs_who (dfs_t *dfs, const char *path, const char *who, dfs_who_info_t *info,
             int (*each) (const dfs_holder_t *holder, void *arg), void *arg,
             dfs_error_t *err)
{
    Dfs__Rights *request = MESSAGE (Rights, rights, .path = BYTES (path),
                                    .who = message_text (who), WITH (explain, true));
    int rc;

    *info = (dfs_who_info_t){0};
    do {
        SCOPED Dfs__RightsReply *page = NULL;

        if ((rc = client_ask (dfs, request, &page, err)) < 0)
            return rc;
        if (!page->explained)
            return fail (
                err, DFS_EVERSION,
                "the brokers are too old to report who has access: upgrade them");
        describe (page, info);
        for (size_t i = 0; rc == 0 && i < page->n_access; i++)
            rc = report (page->access[i], each, arg);
        request->has_after = page->has_next;
        request->after = page->next;
    } while (rc == 0 && request->has_after);
    return rc;
}
