/* SPDX-License-Identifier: MPL-2.0 */
/* One thread at a time loads the list. The others wait only for a name that is new. */
#include "client/gateway/cluster/name_cache.h"

#include <pthread.h>
#include <stdlib.h>

#include "client/lib/dfs_people.h"
#include "common/clock.h"
#include "common/memory.h"
#include "common/units.h"

#define MAX_AGE    (10 * SEC)
#define TIMEOUT_MS 2000

typedef struct name_list {
    struct named {
        uint32_t id;
        char *name;
    } * all; /* sorted by ID */
    size_t n, cap;
} name_list_t;

struct name_cache {
    dfs_options_t options;
    pthread_mutex_t lock; /* guards the following members */
    pthread_cond_t loaded;
    name_list_t list;
    uint32_t highest; /* IDs only grow, so a missing lower one was removed */
    uint64_t expires;
    bool loading;
};

name_cache_t *name_cache_new (const char *config, const char *user)
{
    name_cache_t *self = memory_zalloc (sizeof *self);

    self->options =
        (dfs_options_t){.config = config, .user = user, .timeout_ms = TIMEOUT_MS};
    pthread_mutex_init (&self->lock, NULL);
    pthread_cond_init (&self->loaded, NULL);
    return self;
}

static void clear_list (name_list_t *list)
{
    for (size_t i = 0; i < list->n; i++)
        free (list->all[i].name);
    free (list->all);
}

void name_cache_destroy (name_cache_t **self_p)
{
    name_cache_t *self = *self_p;

    if (!self)
        return;
    *self_p = NULL;
    clear_list (&self->list);
    pthread_mutex_destroy (&self->lock);
    pthread_cond_destroy (&self->loaded);
    free (self);
}

static int add_name (const dfs_user_t *user, void *arg)
{
    name_list_t *list = arg;

    ARRAY_GROW (list->all, list->cap, list->n);
    list->all[list->n++] = (struct named){user->id, memory_strdup (user->name)};
    return 0;
}

/* Releases the lock meanwhile. A failure keeps the old list. The handle is separate,
 * because the shared one would wait long for a cluster that is down. */
static void load_list (name_cache_t *self, uint32_t wanted)
{
    const bool is_new = wanted > self->highest;
    name_list_t list = {0};
    dfs_error_t err = {0};

    self->loading = true;
    pthread_mutex_unlock (&self->lock);
    dfs_t *dfs =
        is_new || status_cache_can_serve () ? dfs_open (&self->options, &err) : NULL;
    const bool complete = dfs && dfs_users (dfs, add_name, &list, &err) == 0;
    dfs_close (&dfs);
    pthread_mutex_lock (&self->lock);
    clear_list (complete ? &self->list : &list);
    if (is_new)
        self->highest = wanted;
    if (complete)
        self->list = list;
    if (complete && list.n && list.all[list.n - 1].id > self->highest)
        self->highest = list.all[list.n - 1].id;
    self->expires = clock_mono () + (complete ? MAX_AGE : SEC);
    self->loading = false;
    pthread_cond_broadcast (&self->loaded);
}

static int compare_id (const void *id, const void *entry)
{
    const uint32_t a = *(const uint32_t *)id, b = ((const struct named *)entry)->id;

    return (a > b) - (a < b);
}

static const struct named *find_name (const name_list_t *list, uint32_t id)
{
    return list->n ? bsearch (&id, list->all, list->n, sizeof *list->all, compare_id)
                   : NULL;
}

char *name_cache_find (name_cache_t *self, uint32_t id)
{
    pthread_mutex_lock (&self->lock);
    while (self->loading && !find_name (&self->list, id))
        pthread_cond_wait (&self->loaded, &self->lock);
    if (!self->loading && (clock_mono () > self->expires || id > self->highest))
        load_list (self, id);
    const struct named *found = find_name (&self->list, id);
    char *name = found ? memory_strdup (found->name) : memory_printf ("#%u", id);
    pthread_mutex_unlock (&self->lock);
    return name;
}
