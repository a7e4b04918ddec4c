/* SPDX-License-Identifier: MPL-2.0 */
/* The file grows by segments, which never move. A record keeps its size, and each size
 * has a free list, which only the current server knows. */
#include "client/mount/state/shared.h"

#include <assert.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>
#endif

#include "common/memory.h"

#define WORD         sizeof (uint64_t)
#define SEGMENT      (1U << 17) /* in words, like the next two */
#define RECORD_MAX   1024
#define FIRST_RECORD 4096

typedef struct free_record {
    shared_record_t record;
    struct free_record *next;
} free_record_t;

static int file = -1;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static uint64_t *segments[UINT32_MAX / SEGMENT];
static free_record_t *free_lists[RECORD_MAX + 1];

/* A limit on the size of files must not stop the mount, so it only prevents restarts.
 */
static void map_segment (size_t i, bool grow)
{
    const size_t size = SEGMENT * WORD, end = (i + 1) * size;
    struct rlimit limit;
    const bool in_file =
        !grow || (getrlimit (RLIMIT_FSIZE, &limit) == 0 && end <= limit.rlim_cur &&
                  ftruncate (file, (off_t)end) == 0);
    void *memory =
        mmap (NULL, size, PROT_READ | PROT_WRITE,
              MAP_SHARED | (in_file ? 0 : MAP_ANONYMOUS), file, (off_t)(end - size));

    if (memory == MAP_FAILED || i == sizeof segments / sizeof *segments)
        abort ();
    segments[i] = memory;
#ifdef __SANITIZE_ADDRESS__ /* it has the only pointers to the handles that are open   \
                             */
    __lsan_register_root_region (memory, size);
#endif
    if (!in_file)
        shared_header ()->partial = true;
}

void shared_create (void)
{
    const int fd = memfd_create ("dfs-mount", 0);

    static_assert (sizeof (shared_header_t) <= FIRST_RECORD * WORD,
                   "the header is too large");
    file = fcntl (fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    close (fd);
    map_segment (0, true);
    shared_header ()->version = SHARED_VERSION;
    shared_header ()->used = FIRST_RECORD;
}

bool shared_open (int fd)
{
    uint32_t version = 0;

    if (pread (fd, &version, sizeof version, 0) < 0 || version != SHARED_VERSION)
        return false;
    file = fd;
    fcntl (file, F_SETFD, FD_CLOEXEC);
    map_segment (0, false);
    return true;
}

void shared_adopt (void)
{
    for (size_t i = 1; i * SEGMENT < shared_header ()->used; i++)
        map_segment (i, false);
    void **unused = shared_list (SHARED_FREE);
    for (size_t i = 0; unused[i]; i++)
        shared_free (unused[i]);
    free (unused);
}

int shared_fd (void)
{
    return file;
}

shared_header_t *shared_header (void)
{
    return (shared_header_t *)segments[0];
}

void *shared_at (uint64_t id)
{
    return segments[id / SEGMENT] + id % SEGMENT;
}

/* Returns the position after RECORD, at which a record of any size fits. */
static uint32_t after (const shared_record_t *record)
{
    const uint32_t end = record->id + record->words, left = SEGMENT - end % SEGMENT;

    return left < RECORD_MAX ? end + left : end;
}

void *shared_alloc (size_t size)
{
    const size_t words = (size + 2 * WORD - 1) / (2 * WORD) * 2;

    assert (words <= RECORD_MAX);
    pthread_mutex_lock (&lock);
    shared_record_t *record = (shared_record_t *)free_lists[words];
    if (record)
        free_lists[words] = free_lists[words]->next;
    else {
        const uint32_t id = shared_header ()->used;
        if (id % SEGMENT == 0)
            map_segment (id / SEGMENT, true);
        record = shared_at (id);
        record->id = id;
        record->words = (uint16_t)words;
        shared_header ()->used = after (record);
    }
    pthread_mutex_unlock (&lock);
    memset (record + 1, 0, (words - 1) * WORD);
    return record;
}

void shared_publish (void *record, enum shared_kind kind)
{
    ((shared_record_t *)record)->kind = (uint16_t)kind;
}

void shared_free (void *record)
{
    free_record_t *self = record;

    if (!self)
        return;
    self->record.kind = SHARED_FREE;
    pthread_mutex_lock (&lock);
    self->next = free_lists[self->record.words];
    free_lists[self->record.words] = self;
    pthread_mutex_unlock (&lock);
}

void *shared_list (enum shared_kind kind)
{
    void **list = NULL;
    size_t n = 0, cap = 0;

    for (uint32_t id = FIRST_RECORD; id < shared_header ()->used;
         id = after (shared_at (id)))
        if (((shared_record_t *)shared_at (id))->kind == kind) {
            ARRAY_GROW (list, cap, n);
            list[n++] = shared_at (id);
        }
    ARRAY_GROW (list, cap, n);
    list[n] = NULL;
    return list;
}
