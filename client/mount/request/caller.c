/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the signal and capability masks from /proc/TID/status. */
#include "client/mount/request/caller.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/capability.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/stat.h>

#include "common/memory.h"

#define BLOCK_WAIT_MS      1000
#define SIGNAL_BIT(number) (UINT64_C (1) << ((number)-1))

enum mask { PENDING, SHARED, BLOCKED, IGNORED, CAUGHT, CAPABILITIES, MASKS };

/* Returns false if THREAD is not visible in /proc. */
static bool read_masks (pid_t thread, uint64_t masks[MASKS])
{
    static const char *const names[MASKS] = {
        "SigPnd:", "ShdPnd:", "SigBlk:", "SigIgn:", "SigCgt:", "CapEff:"};
    char path[64], line[256];

    snprintf (path, sizeof path, "/proc/%d/status", (int)thread);
    FILE *file = fopen (path, "re");
    if (!file)
        return false;
    memset (masks, 0, MASKS * sizeof *masks);
    while (fgets (line, sizeof line, file))
        for (int i = 0; i < MASKS; i++)
            if (strncmp (line, names[i], strlen (names[i])) == 0)
                masks[i] = strtoull (line + strlen (names[i]), NULL, 16);
    fclose (file);
    return true;
}

bool caller_is_dying (pid_t thread)
{
    const uint64_t harmless = SIGNAL_BIT (SIGCHLD) | SIGNAL_BIT (SIGCONT) |
                              SIGNAL_BIT (SIGSTOP) | SIGNAL_BIT (SIGTSTP) |
                              SIGNAL_BIT (SIGTTIN) | SIGNAL_BIT (SIGTTOU) |
                              SIGNAL_BIT (SIGURG) | SIGNAL_BIT (SIGWINCH);
    uint64_t masks[MASKS];

    return read_masks (thread, masks) &&
           ((masks[PENDING] | masks[SHARED]) &
            ~(masks[BLOCKED] | masks[IGNORED] | masks[CAUGHT] | harmless)) != 0;
}

static bool is_thread_of (uint32_t process, pid_t thread)
{
    return process && (tgkill ((pid_t)process, thread, 0) == 0 || errno == EPERM);
}

uint32_t caller_process (pid_t thread, uint32_t guess)
{
    char path[64], line[256];
    unsigned long process = 0;

    if (thread <= 0 || is_thread_of (guess, thread))
        return thread > 0 ? guess : 0;
    if (is_thread_of ((uint32_t)thread, thread))
        return (uint32_t)thread;
    snprintf (path, sizeof path, "/proc/%d/status", (int)thread);
    FILE *file = fopen (path, "re");
    while (file && !process && fgets (line, sizeof line, file))
        if (strncmp (line, "Tgid:", 5) == 0)
            process = strtoul (line + 5, NULL, 10);
    if (file)
        fclose (file);
    return (uint32_t)process;
}

/* Returns true if THREAD has the name PROGRAM, alone or followed by SEPARATOR. */
static bool has_name (pid_t thread, const char *program, char separator)
{
    const size_t len = strlen (program);
    char path[64], name[32];

    snprintf (path, sizeof path, "/proc/%d/comm", (int)thread);
    FILE *file = fopen (path, "re");
    if (!file)
        return false;
    bool found = fgets (name, sizeof name, file) && strncmp (name, program, len) == 0 &&
                 (name[len] == '\n' || name[len] == separator);
    fclose (file);
    return found;
}

bool caller_is_program (pid_t thread, const char *program)
{
    return has_name (thread, program, '.');
}

bool caller_is_samba (pid_t thread)
{
    return has_name (thread, "smbd", '[');
}

bool caller_has_io_uring (pid_t thread)
{
    static const char ring[] = "anon_inode:[io_uring]";
    char path[64], target[sizeof ring];
    const struct dirent *entry;
    bool found = false;

    snprintf (path, sizeof path, "/proc/%d/fd", (int)thread);
    DIR *dir = opendir (path);
    while (dir && !found && (entry = readdir (dir)))
        found = readlinkat (dirfd (dir), entry->d_name, target, sizeof target) ==
                    sizeof ring - 1 &&
                memcmp (target, ring, sizeof ring - 1) == 0;
    if (dir)
        closedir (dir);
    return found;
}

bool caller_is_io_uring (pid_t thread)
{
    char path[64], call[16] = "running";

    snprintf (path, sizeof path, "/proc/%d/syscall", (int)thread);
    /* The file shows the call only after the thread has begun to wait for its reply. */
    for (int ms = 0; strcmp (call, "running") == 0 && ms < BLOCK_WAIT_MS; ms++) {
        if (ms > 0)
            usleep (1000);
        FILE *file = fopen (path, "re");
        if (!file || fscanf (file, "%15s", call) != 1)
            *call = 0;
        if (file)
            fclose (file);
    }
    return strtol (call, NULL, 10) == SYS_io_uring_enter ||
           has_name (thread, "iou", '-');
}

bool caller_may_bypass_modes (pid_t thread)
{
    uint64_t masks[MASKS];

    return !read_masks (thread, masks) ||
           masks[CAPABILITIES] & (1 << CAP_DAC_OVERRIDE | 1 << CAP_DAC_READ_SEARCH);
}

bool caller_is_ganesha (pid_t thread)
{
    char path[64], program[PATH_MAX] = "";

    snprintf (path, sizeof path, "/proc/%d/exe", (int)thread);
    return readlink (path, program, sizeof program - 1) > 0 &&
           strstr (program, "/ganesha.nfsd");
}

bool caller_has (fuse_req_t req, int capability)
{
    const struct fuse_ctx *caller = fuse_req_ctx (req);
    uint64_t masks[MASKS];

    /* The kernel's own requests, such as the writeback of a mapping, have no thread. */
    return caller->uid == 0 && (!read_masks (caller->pid, masks) ||
                                (masks[CAPABILITIES] >> capability & 1));
}

gid_t *caller_groups (fuse_req_t req, size_t *n)
{
    gid_t *gids = memory_alloc ((NGROUPS_MAX + 1) * sizeof *gids);
    const int more = fuse_req_getgroups (req, NGROUPS_MAX, gids + 1);

    gids[0] = fuse_req_ctx (req)->gid;
    *n = 1 + (size_t)(more > 0 ? more : 0);
    return gids;
}

/* Returns 1 if the caller is in GROUP, 0 if not, and -1 if its groups are unknown. */
static int is_in_group (const void *arg, uint32_t group)
{
    fuse_req_t req = (fuse_req_t)(uintptr_t)arg;

    if (fuse_req_ctx (req)->gid == group)
        return 1;
    gid_t *groups = memory_zalloc (NGROUPS_MAX * sizeof *groups);
    int n = fuse_req_getgroups (req, NGROUPS_MAX, groups), found = n < 0 ? -1 : 0;

    for (int i = 0; i < n && i < NGROUPS_MAX; i++)
        found = found || groups[i] == group;
    free (groups);
    return found;
}

bool caller_may_keep_setgid (fuse_req_t req, gid_t group)
{
    return is_in_group (req, group) > 0 || caller_has (req, CAP_FSETID);
}

bool caller_may_access (fuse_req_t req, const struct stat *file, posix_acl_t acl,
                        mode_t needed)
{
    const posix_user_t user = {fuse_req_ctx (req)->uid, is_in_group, req};
    const bool allowed =
        file->st_uid == user.uid
            ? (file->st_mode >> 6 & needed) == needed
            : posix_acl_allows (acl, file->st_mode, file->st_gid, &user, needed);

    return allowed || caller_has (req, CAP_DAC_OVERRIDE);
}

bool caller_may_open (fuse_req_t req, const struct stat *dir, const struct stat *file,
                      posix_acl_t acl, int flags)
{
    uid_t uid = fuse_req_ctx (req)->uid;
    mode_t needed = ((flags & O_ACCMODE) != O_WRONLY ? S_IROTH : 0) |
                    ((flags & O_ACCMODE) != O_RDONLY || flags & O_TRUNC ? S_IWOTH : 0);

    /* This check corresponds to fs.protected_regular=2. */
    if (dir->st_mode & S_ISVTX && dir->st_mode & (S_IWGRP | S_IWOTH) &&
        file->st_uid != uid && file->st_uid != dir->st_uid)
        return false;
    return caller_may_access (req, file, acl, needed);
}
