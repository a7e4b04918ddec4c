/* SPDX-License-Identifier: MPL-2.0 */
/* Edits the settings of a draft that describe the disks of a worker. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/cluster/membership/draft.h"
#include "common/config/zpl.h"

static const char *const disk_keys[] = {"data", "capacity", "class", "index", NULL};

char *draft_substitute (const char *text, const char *from, const char *to)
{
    char *result = NULL;
    size_t size;
    FILE *file = open_memstream (&result, &size);

    assert (file);
    while (*text) {
        const size_t len = strcspn (text, "/, ");
        if (len == strlen (from) && strncmp (text, from, len) == 0)
            fputs (to, file);
        else
            fwrite (text, 1, len, file);
        text += len;
        if (*text)
            fputc (*text++, file);
    }
    fclose (file);
    return result;
}

/* Returns the owned value of KEY of the worker FROM, for the worker TO, or NULL. */
static char *value_for (const zpl_t *zpl, const char *from, const char *key,
                        const char *to)
{
    const zpl_node_t *entry =
        zpl_child (zpl_child (zpl_child (zpl_root (zpl), "workers"), from), key);

    return entry && entry->value ? draft_substitute (entry->value, from, to) : NULL;
}

void draft_inherit_disks (draft_t *self, const char *name)
{
    zpl_t *zpl = self->text ? zpl_parse (self->text, "", &self->err) : NULL;
    const cluster_node_t *all = self->before->workers, *model = NULL;
    size_t most = 0;

    for (size_t i = 0; zpl && i < self->before->n_workers; i++) {
        char *layout = value_for (zpl, all[i].name, "data", name);
        size_t same = 0;

        for (size_t k = i; !all[i].bucket.url && k < self->before->n_workers; k++) {
            char *other = value_for (zpl, all[k].name, "data", name);
            same += layout && other && !all[k].bucket.url && !strcmp (layout, other);
            free (other);
        }
        model = same > most ? &all[i] : model;
        most = same > most ? same : most;
        free (layout);
    }
    for (const char *const *key = disk_keys; model && *key; key++) {
        char *value = value_for (zpl, model->name, *key, name);
        draft_set (self, "worker", name, *key, value);
        free (value);
    }
    zpl_destroy (&zpl);
}

void draft_remove_disk (draft_t *self, const char *name, size_t index)
{
    zpl_t *zpl = self->text ? zpl_parse (self->text, "", &self->err) : NULL;

    for (const char *const *key = disk_keys; zpl && *key; key++) {
        char *list = value_for (zpl, name, *key, name), *start = list;

        if (list && strchr (list, ',')) {
            for (size_t i = 0; i < index; i++)
                start += 1 + strcspn (start + 1, ",");
            const char *end = start + 1 + strcspn (start + 1, ",");
            memmove (start, end, strlen (end) + 1);
            draft_set (self, "worker", name, *key, list + strspn (list, ", "));
        }
        free (list);
    }
    zpl_destroy (&zpl);
}
