/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the users of a cluster with their public keys, and registers them as remote
 * users of another cluster. Any thread may call these functions. */
#include "client/lib/access/users.h"
#include "client/lib/internal.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/access/invitation.h"
#include "client/lib/session/client.h"
#include "common/memory.h"

/* --- listing users --- */

static bool is_human (const Dfs__User *user)
{
    return !user->removed && !user->group && !user->owner && !user->gateway;
}

static void add_key (user_keys_t *to, const ProtobufCBinaryData *key)
{
    if (key->len == sizeof *to->keys)
        memcpy (to->keys[to->n_keys++], key->data, sizeof *to->keys);
}

static void add_user (user_list_t *self, const Dfs__User *user)
{
    self->all = memory_realloc (self->all, (self->n + 1) * sizeof *self->all);
    user_keys_t *to = &self->all[self->n++];
    *to = (user_keys_t){.id = user->id, .origin = user->origin};
    snprintf (to->name, sizeof to->name, "%s", user->name);
    to->keys = memory_calloc (user->n_keys + 1, sizeof *to->keys);
    if (user->has_key && !user->disabled)
        add_key (to, &user->key);
    for (size_t i = 0; i < user->n_keys && !user->disabled; i++)
        if (user->keys[i]->kind == DFS__KEY_KIND__KEY_MACHINE)
            add_key (to, &user->keys[i]->key);
}

static int by_name (const void *a, const void *b)
{
    return strcmp (((const user_keys_t *)a)->name, ((const user_keys_t *)b)->name);
}

static int on_page (const Dfs__UsersReply *page, void *arg)
{
    for (size_t i = 0; i < page->n_users; i++)
        if (is_human (page->users[i]))
            add_user (arg, page->users[i]);
    return 0;
}

int user_list_fetch (dfs_t *dfs, user_list_t *out, dfs_error_t *err)
{
    *out = (user_list_t){0};
    int rc = users_list_pages (dfs, true, on_page, out, err);
    if (out->n > 1)
        qsort (out->all, out->n, sizeof *out->all, by_name);
    if (rc < 0)
        user_list_clear (out);
    return rc;
}

void user_list_clear (user_list_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        free (self->all[i].keys);
    free (self->all);
    *self = (user_list_t){0};
}

const user_keys_t *user_list_find (const user_list_t *self, const char *name)
{
    user_keys_t key;

    snprintf (key.name, sizeof key.name, "%s", name);
    return self->n ? bsearch (&key, self->all, self->n, sizeof key, by_name) : NULL;
}

/* --- registering remote users --- */

int remote_user_set (dfs_t *dfs, const user_keys_t *user, dfs_error_t *err)
{
    ProtobufCBinaryData *keys = memory_calloc (user->n_keys + 1, sizeof *keys);
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;
    Dfs__Op op = DFS__OP__INIT;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    for (size_t i = 0; i < user->n_keys; i++)
        keys[i] = (ProtobufCBinaryData){sizeof *user->keys, user->keys[i]};
    body.name = (char *)(uintptr_t)user->name;
    body.step = DFS__USER_STEP__USER_GUEST;
    body.keys = keys;
    body.n_keys = user->n_keys;
    body.has_origin = true;
    body.origin = user->origin;
    op.op_case = DFS__OP__OP_USER_EDIT;
    op.user_edit = &body;
    if (rc == 0) {
        rc = call_change (&call, &op, NULL, NULL, err);
        call_end (&call);
    }
    free (keys);
    return rc;
}

char *remote_user_invitation (const dfs_t *dfs, const char *cluster, dfs_error_t *err)
{
    Dfs__Invitation invitation = DFS__INVITATION__INIT;
    char *token = NULL;

    invitation.user = (char[]){""};
    invitation.guests = (char *)(uintptr_t)cluster;
    return invitation_make_token (dfs->cluster, &invitation, &token, err) < 0 ? NULL
                                                                              : token;
}
