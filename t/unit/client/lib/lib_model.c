/* SPDX-License-Identifier: MPL-2.0 */
/* Applies each random operation to both an open file and an array, and compares
 * them. */
#include "t/unit/client/lib/lib_model.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/rng.h"

#define FILES 3
#define MOST  3000000

/* An open file and its expected content. */
typedef struct file {
    const model_t *model;
    char path[32];
    uint8_t *data;
    size_t size;
    dfs_file_t *file;
} file_t;

/* Prints the message and aborts unless WHAT holds. */
#define WANT(what, ...)                                                                \
    do {                                                                               \
        if (!(what)) {                                                                 \
            fprintf (stderr, "%s:%d: ", __FILE__, __LINE__);                           \
            fprintf (stderr, __VA_ARGS__);                                             \
            fprintf (stderr, "\n");                                                    \
            abort ();                                                                  \
        }                                                                              \
    } while (0)

/* Prints a step if MODEL_VERBOSE is set. */
#define STEP(...)                                                                      \
    do {                                                                               \
        if (getenv ("MODEL_VERBOSE"))                                                  \
            fprintf (stderr, "# " __VA_ARGS__);                                        \
    } while (0)

static void good (int64_t rc, const dfs_error_t *err)
{
    WANT (rc >= 0, "%s: %s", dfs_error_name ((int)rc), err->text);
}

static dfs_file_t *open_file (const file_t *f, int flags)
{
    dfs_error_t err;
    dfs_file_t *file =
        dfs_file_open_at (f->model->dfs, (dfs_at_t){0, f->path}, flags, NULL, &err);

    WANT (file, "open %s: %s", f->path, err.text);
    return file;
}

static size_t below (rng_t *rng, size_t n)
{
    return n ? rng_below (rng, n) : 0;
}

/* Checks the committed content, as other clients see it. */
static void look (const file_t *f)
{
    dfs_get_item_t item = {.source = f->path, .length = UINT64_MAX};
    dfs_error_t err;
    void *all;

    good (dfs_get_memory (f->model->dfs, &item, MOST, &all, &err), &err);
    WANT (item.size == f->size, "%s has %zu bytes, not %zu", f->path, (size_t)item.size,
          f->size);
    for (size_t i = 0; i < f->size; i++)
        WANT (((uint8_t *)all)[i] == f->data[i], "%s differs at %zu", f->path, i);
    free (all);
}

/* Returns a length that is usually short and occasionally long. */
static size_t some_length (rng_t *rng)
{
    static const size_t most[] = {100, 5000, 5000, 70000, 600000};
    return 1 + below (rng, most[below (rng, 5)]);
}

static uint8_t *random_bytes (size_t len, rng_t *rng)
{
    uint8_t *data = malloc (len + 8);

    for (size_t i = 0; i < len; i += 8) {
        uint64_t value = rng_next (rng);
        memcpy (data + i, &value, 8);
    }
    return data;
}

static void do_write (file_t *m, rng_t *rng, bool append)
{
    size_t len = some_length (rng);
    size_t at = append ? m->size : below (rng, m->size + 100000);
    uint8_t *data = random_bytes (len, rng);
    dfs_error_t err;

    STEP ("%s %s %zu bytes at %zu\n", append ? "append" : "write", m->path, len, at);
    if (at + len <= MOST) {
        good (append ? dfs_file_append (m->file, data, len, &err)
                     : dfs_file_write (m->file, data, len, at, &err),
              &err);
        memcpy (m->data + at, data, len);
        m->size = at + len > m->size ? at + len : m->size;
    }
    free (data);
}

static void do_truncate (file_t *m, rng_t *rng)
{
    size_t size = below (rng, m->size + 200000);
    dfs_error_t err;

    size = size > MOST ? MOST : size;
    STEP ("truncate %s from %zu to %zu\n", m->path, m->size, size);
    good (dfs_file_truncate (m->file, size, &err), &err);
    if (size < m->size)
        memset (m->data + size, 0, m->size - size);
    m->size = size;
}

static void do_punch (file_t *m, rng_t *rng)
{
    size_t at = below (rng, m->size + 1000), len = some_length (rng);
    dfs_error_t err;

    STEP ("punch %s %zu bytes at %zu\n", m->path, len, at);
    good (dfs_file_punch (m->file, at, len, &err), &err);
    if (at < m->size)
        memset (m->data + at, 0, len < m->size - at ? len : m->size - at);
}

static void do_copy (file_t *from, file_t *to, rng_t *rng)
{
    size_t at = below (rng, from->size + 1), len = some_length (rng);
    size_t into = below (rng, to->size + 1000);
    size_t left = len < from->size - at ? len : from->size - at;
    dfs_error_t err;

    if (into + len > MOST || (from == to && at < into + len && into < at + len))
        return;
    STEP ("copy %s %zu bytes at %zu to %s at %zu\n", from->path, left, at, to->path,
          into);
    int64_t n = dfs_file_copy (from->file, at, to->file, into, len, &err);
    good (n, &err);
    WANT (n == (int64_t)left, "copied %lld bytes, not %zu", (long long)n, left);
    memmove (to->data + into, from->data + at, left);
    if (left > 0 && into + left > to->size)
        to->size = into + left;
}

static void do_read (file_t *m, rng_t *rng)
{
    size_t at = below (rng, m->size + 1000), len = some_length (rng);
    size_t there = at < m->size ? m->size - at : 0;
    uint8_t *buf = malloc (len);
    dfs_error_t err;

    ssize_t n = dfs_file_read (m->file, buf, len, at, &err);
    good (n, &err);
    WANT ((size_t)n == (len < there ? len : there), "read %zd bytes at %zu", n, at);
    for (size_t i = 0; i < (size_t)n; i++)
        WANT (buf[i] == m->data[at + i], "%s differs at %zu", m->path, at + i);
    WANT (dfs_file_size (m->file) == m->size, "%s has another size", m->path);
    free (buf);
}

typedef struct seen {
    const file_t *m;
    size_t at;
} seen_t;

static void see (const struct iovec *parts, int n, void *arg)
{
    seen_t *seen = arg;

    for (int i = 0; i < n; i++) {
        WANT (memcmp (parts[i].iov_base, seen->m->data + seen->at, parts[i].iov_len) ==
                  0,
              "%s differs behind %zu", seen->m->path, seen->at);
        seen->at += parts[i].iov_len;
    }
}

/* Reads the whole file sequentially, which triggers read-ahead. */
static void do_read_on (const file_t *m, rng_t *rng)
{
    size_t step = 20000 + below (rng, 300000);
    seen_t seen = {.m = m};
    dfs_error_t err;

    STEP ("read %s by %zu bytes\n", m->path, step);
    for (size_t at = 0; at < m->size; at += step) {
        ssize_t n = dfs_file_lend (m->file, step, at, see, &seen, &err);
        good (n, &err);
        WANT (seen.at == (m->size - at < step ? m->size : at + step),
              "read %zd bytes at %zu", n, at);
    }
}

static void do_sync (file_t *m)
{
    dfs_attr_t attr;
    dfs_error_t err;

    STEP ("sync %s\n", m->path);
    good (dfs_file_sync (m->file, &attr, &err), &err);
    WANT (attr.size == m->size, "%s has another size", m->path);
    look (m);
}

static void do_reopen (file_t *m)
{
    STEP ("reopen %s\n", m->path);
    dfs_file_close (&m->file);
    look (m);
    m->file = open_file (m, O_RDWR);
}

void model_run (const model_t *model, uint64_t seed, int steps)
{
    file_t files[FILES];
    rng_t rng;

    rng_seed (&rng, seed);
    for (int i = 0; i < FILES; i++) {
        file_t *m = &files[i];
        m->model = model;
        snprintf (m->path, sizeof m->path, "%s%d", model->prefix, i);
        m->data = calloc (1, MOST);
        m->size = 0;
        m->file = open_file (m, O_RDWR | O_CREAT | O_TRUNC);
    }
    for (int i = 0; i < steps; i++) {
        file_t *m = &files[below (&rng, FILES)];
        size_t what = below (&rng, 100);
        if (model->before)
            model->before (model->arg, rng_next (&rng));
        if (what < 35)
            do_write (m, &rng, false);
        else if (what < 45)
            do_write (m, &rng, true);
        else if (what < 52)
            do_truncate (m, &rng);
        else if (what < 60)
            do_punch (m, &rng);
        else if (what < 68)
            do_copy (m, &files[below (&rng, FILES)], &rng);
        else if (what < 86)
            do_read (m, &rng);
        else if (what < 90)
            do_read_on (m, &rng);
        else if (what < 96)
            do_sync (m);
        else
            do_reopen (m);
    }
    for (int i = 0; i < FILES; i++) {
        do_reopen (&files[i]);
        dfs_file_close (&files[i].file);
        free (files[i].data);
    }
}
