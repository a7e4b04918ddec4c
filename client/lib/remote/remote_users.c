/* SPDX-License-Identifier: MPL-2.0 */
#include "client/lib/access/users.h"
#include "client/lib/internal.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/access/invitation.h"
#include "client/lib/session/client.h"

/* --- who there is --- */

static bool is_person (const Dfs__User *user)
{
    return !user->removed && !user->group && !user->owner && !user->gateway;
}

static void add_key (person_t *to, const ProtobufCBinaryData *key)
{
    if (key->len == sizeof *to->keys)
        memcpy (to->keys[to->n_keys++], key->data, sizeof *to->keys);
}

static void take (persons_t *self, const Dfs__User *user)
{
    self->all = realloc (self->all, (self->n + 1) * sizeof *self->all);
    assert (self->all);
    person_t *to = &self->all[self->n++];
    *to = (person_t){.id = user->id, .origin = user->origin};
    snprintf (to->name, sizeof to->name, "%s", user->name);
    to->keys = calloc (user->n_keys + 1, sizeof *to->keys);
    assert (to->keys);
    if (user->has_key && !user->disabled)
        add_key (to, &user->key);
    for (size_t i = 0; i < user->n_keys && !user->disabled; i++)
        if (user->keys[i]->kind == DFS__KEY_KIND__KEY_MACHINE)
            add_key (to, &user->keys[i]->key);
}

static int by_name (const void *a, const void *b)
{
    return strcmp (((const person_t *)a)->name, ((const person_t *)b)->name);
}

static int take_page (const Dfs__UsersReply *page, void *arg)
{
    for (size_t i = 0; i < page->n_users; i++)
        if (is_person (page->users[i]))
            take (arg, page->users[i]);
    return 0;
}

int persons_ask (dfs_t *dfs, persons_t *out, dfs_error_t *err)
{
    *out = (persons_t){0};
    int rc = people_pages (dfs, true, take_page, out, err);
    if (out->n > 1)
        qsort (out->all, out->n, sizeof *out->all, by_name);
    if (rc < 0)
        persons_clear (out);
    return rc;
}

void persons_clear (persons_t *self)
{
    for (size_t i = 0; i < self->n; i++)
        free (self->all[i].keys);
    free (self->all);
    *self = (persons_t){0};
}

const person_t *persons_find (const persons_t *self, const char *name)
{
    person_t like;

    snprintf (like.name, sizeof like.name, "%s", name);
    return self->n ? bsearch (&like, self->all, self->n, sizeof like, by_name) : NULL;
}

/* --- letting them in --- */

int guest_set (dfs_t *dfs, const person_t *guest, dfs_error_t *err)
{
    ProtobufCBinaryData *keys = calloc (guest->n_keys + 1, sizeof *keys);
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;
    Dfs__Op op = DFS__OP__INIT;
    call_t call;
    int rc = call_begin (&call, dfs, err);

    assert (keys);
    for (size_t i = 0; i < guest->n_keys; i++)
        keys[i] = (ProtobufCBinaryData){sizeof *guest->keys, guest->keys[i]};
    body.name = (char *)(uintptr_t)guest->name;
    body.step = DFS__USER_STEP__USER_GUEST;
    body.keys = keys;
    body.n_keys = guest->n_keys;
    body.has_origin = true;
    body.origin = guest->origin;
    op.op_case = DFS__OP__OP_USER_EDIT;
    op.user_edit = &body;
    if (rc == 0) {
        rc = call_change (&call, &op, NULL, NULL, err);
        call_end (&call);
    }
    free (keys);
    return rc;
}

char *guest_card (const dfs_t *dfs, const char *cluster, dfs_error_t *err)
{
    Dfs__Invitation card = DFS__INVITATION__INIT;
    char *line = NULL;

    card.user = (char[]){""};
    card.guests = (char *)(uintptr_t)cluster;
    return invite_line (dfs->cluster, &card, &line, err) < 0 ? NULL : line;
}
