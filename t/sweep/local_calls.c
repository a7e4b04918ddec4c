/* SPDX-License-Identifier: MPL-2.0 */
/* A preloaded library that counts and fails two kinds of calls of dfs-client: system
 * calls on files below its initial working directory, and starts of helper programs.
 * Their plans follow that of inject.c in the file $DFS_SWEEP_PLAN. */
#undef _FORTIFY_SOURCE /* NOLINT(*-reserved-macro-identifier) */
#include <assert.h>
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <sys/xattr.h>
#include <unistd.h>

#define EXPORTED   __attribute__ ((visibility ("default")))
#define REAL(name) (__extension__(__typeof__ (name) *) dlsym (RTLD_NEXT, #name))

enum { PLAN_SIZE = 1024, FILE_PLAN = 1, HELPER_PLAN = 2, WORDS_MAX = 256 };

/* The first fields of the class Plan in faults.py. */
typedef struct plan {
    _Atomic uint32_t count, first, last;
    int32_t code;      /* errno, or the exit status of a helper; 0 kills the helper */
    uint32_t executed; /* the helper does its work, and then fails */
    char kind[32];
} plan_t;

static char *plans;
static char top[PATH_MAX];

__attribute__ ((constructor)) static void open_plans (void)
{
    const char *path = getenv ("DFS_SWEEP_PLAN");

    if (!path || !strstr (program_invocation_short_name, "dfs-client") ||
        !getcwd (top, sizeof top))
        return;
    const int fd = open (path, O_RDWR | O_CLOEXEC);
    assert (fd >= 0);
    plans = mmap (NULL, (HELPER_PLAN + 1) * PLAN_SIZE, PROT_READ | PROT_WRITE,
                  MAP_SHARED, fd, 0);
    assert (plans != MAP_FAILED);
    close (fd);
}

/* Counts a call, and returns its plan if it must fail. */
static const plan_t *draw (size_t index, const char *kind)
{
    plan_t *plan = (void *)(plans + index * PLAN_SIZE);
    const uint32_t number = ++plan->count;

    if (number < plan->first || number > plan->last)
        return NULL;
    if (number == plan->first)
        snprintf (plan->kind, sizeof plan->kind, "%s", kind);
    return plan;
}

static bool is_below_top (int fd, const char *path)
{
    static const char descriptors[] = "/proc/self/fd/";
    char link[64], target[PATH_MAX] = "";

    if (strncmp (path, descriptors, strlen (descriptors)) == 0)
        fd = (int)strtol (path + strlen (descriptors), NULL, 10);
    else if (path[0] == '/')
        return strncmp (path, top, strlen (top)) == 0;
    if (fd == AT_FDCWD)
        return strncmp (path, "../", 3) != 0;
    snprintf (link, sizeof link, "%s%d", descriptors, fd);
    return REAL (readlink) (link, target, sizeof target - 1) > 0 &&
           strncmp (target, top, strlen (top)) == 0;
}

static bool fails (const char *call, int fd, const char *path)
{
    const int saved = errno;
    /* No program could avoid a leftover if its removal failed too. */
    const bool cleans_up = strncmp (call, "unlink", 6) == 0 && strstr (path, ".dfs-");
    const plan_t *plan =
        plans && !cleans_up && is_below_top (fd, path) ? draw (FILE_PLAN, call) : NULL;

    errno = plan ? plan->code : saved;
    return plan != NULL;
}

/* NOLINTBEGIN(bugprone-macro-parentheses,readability-inconsistent-*) */
#define WRAP(type, failure, name, fd, path, parameters, arguments)                     \
    EXPORTED type name parameters                                                      \
    {                                                                                  \
        return fails (#name, fd, path) ? failure : REAL (name) arguments;              \
    }
#define ON_FD(type, name, ...)   WRAP (type, -1, name, f, "", __VA_ARGS__)
#define ON_PATH(type, name, ...) WRAP (type, -1, name, AT_FDCWD, p, __VA_ARGS__)
#define AT(type, name, ...)      WRAP (type, -1, name, f, p, __VA_ARGS__)

typedef const char *text_t;

/* clang-format off */
ON_FD (ssize_t, read, (int f, void *b, size_t n), (f, b, n))
ON_FD (ssize_t, pread, (int f, void *b, size_t n, off_t o), (f, b, n, o))
ON_FD (ssize_t, preadv2, (int f, const struct iovec *v, int n, off_t o, int x), (f, v, n, o, x))
ON_FD (ssize_t, write, (int f, const void *b, size_t n), (f, b, n))
ON_FD (ssize_t, pwrite, (int f, const void *b, size_t n, off_t o), (f, b, n, o))
ON_FD (ssize_t, pwritev, (int f, const struct iovec *v, int n, off_t o), (f, v, n, o))
ON_FD (off_t, lseek, (int f, off_t o, int x), (f, o, x))
ON_FD (int, fstat, (int f, struct stat *s), (f, s))
ON_FD (int, fsync, (int f), (f))
ON_FD (int, fdatasync, (int f), (f))
ON_FD (int, syncfs, (int f), (f))
ON_FD (int, ftruncate, (int f, off_t o), (f, o))
ON_FD (int, fchmod, (int f, mode_t m), (f, m))
ON_FD (int, fchown, (int f, uid_t u, gid_t g), (f, u, g))
ON_FD (int, futimens, (int f, const struct timespec t[2]), (f, t))
ON_FD (ssize_t, flistxattr, (int f, char *b, size_t n), (f, b, n))
ON_FD (ssize_t, fgetxattr, (int f, text_t k, void *b, size_t n), (f, k, b, n))
ON_FD (int, fsetxattr, (int f, text_t k, const void *b, size_t n, int x), (f, k, b, n, x))
ON_FD (int, fremovexattr, (int f, text_t k), (f, k))
ON_PATH (int, stat, (text_t p, struct stat *s), (p, s))
ON_PATH (int, lstat, (text_t p, struct stat *s), (p, s))
ON_PATH (int, access, (text_t p, int x), (p, x))
ON_PATH (int, chmod, (text_t p, mode_t m), (p, m))
ON_PATH (int, mkdir, (text_t p, mode_t m), (p, m))
ON_PATH (int, rmdir, (text_t p), (p))
ON_PATH (int, unlink, (text_t p), (p))
ON_PATH (int, rename, (text_t p, text_t q), (p, q))
ON_PATH (ssize_t, readlink, (text_t p, char *b, size_t n), (p, b, n))
ON_PATH (ssize_t, llistxattr, (text_t p, char *b, size_t n), (p, b, n))
ON_PATH (ssize_t, getxattr, (text_t p, text_t k, void *b, size_t n), (p, k, b, n))
ON_PATH (ssize_t, lgetxattr, (text_t p, text_t k, void *b, size_t n), (p, k, b, n))
AT (int, fstatat, (int f, text_t p, struct stat *s, int x), (f, p, s, x))
AT (int, statx, (int f, text_t p, int x, unsigned m, struct statx *s), (f, p, x, m, s))
AT (int, faccessat, (int f, text_t p, int m, int x), (f, p, m, x))
AT (int, fchownat, (int f, text_t p, uid_t u, gid_t g, int x), (f, p, u, g, x))
AT (int, mkdirat, (int f, text_t p, mode_t m), (f, p, m))
AT (int, unlinkat, (int f, text_t p, int x), (f, p, x))
AT (int, renameat, (int e, text_t q, int f, text_t p), (e, q, f, p))
AT (int, renameat2, (int e, text_t q, int f, text_t p, unsigned x), (e, q, f, p, x))
AT (int, linkat, (int e, text_t q, int f, text_t p, int x), (e, q, f, p, x))
AT (int, symlinkat, (text_t q, int f, text_t p), (q, f, p))
AT (ssize_t, readlinkat, (int f, text_t p, char *b, size_t n), (f, p, b, n))
WRAP (FILE *, NULL, fopen, AT_FDCWD, p, (text_t p, text_t m), (p, m))
WRAP (DIR *, NULL, opendir, AT_FDCWD, p, (text_t p), (p))
WRAP (DIR *, NULL, fdopendir, f, "", (int f), (f))
WRAP (struct dirent *, NULL, readdir, dirfd (d), "", (DIR *d), (d))
/* clang-format on */

static int open_at (int fd, const char *path, int flags, va_list rest)
{
    const bool has_mode = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE;
    const mode_t mode = has_mode ? va_arg (rest, mode_t) : 0;

    return fails ("open", fd, path) ? -1 : REAL (openat) (fd, path, flags, mode);
}

EXPORTED int openat (int fd, const char *path, int flags, ...)
{
    va_list rest;

    va_start (rest, flags);
    const int result = open_at (fd, path, flags, rest);
    va_end (rest);
    return result;
}

EXPORTED int open (const char *path, int flags, ...)
{
    va_list rest;

    va_start (rest, flags);
    const int result = open_at (AT_FDCWD, path, flags, rest);
    va_end (rest);
    return result;
}

/* A helper that fails after its work has printed only the beginning of its output. A
 * mount never finishes its work, so it always fails at once. */
EXPORTED int execvpe (const char *program, char *const words[], char *const variables[])
{
    const plan_t *plan = plans ? draw (HELPER_PLAN, words[1] ? words[1] : "") : NULL;
    char script[128],
        *shell[WORDS_MAX] = {"sh", "-c", script, "sh", (char *)(uintptr_t)program};

    if (!plan)
        return REAL (execvpe) (program, words, variables);
    for (size_t i = 1; words[i] && i + 5 < WORDS_MAX; i++)
        shell[i + 4] = words[i];
    const bool mounts =
        strstr (program, "dfs-mount") || (words[1] && strcmp (words[1], "mount") == 0);
    snprintf (script, sizeof script, "%s [ %d -gt 0 ] || kill -KILL $$; exit %d",
              plan->executed && !mounts ? "\"$@\" | { head -c 100; cat >/dev/null; };"
                                        : "",
              plan->code, plan->code);
    return execve ("/bin/sh", shell, variables);
}
/* NOLINTEND(bugprone-macro-parentheses,readability-inconsistent-*) */
