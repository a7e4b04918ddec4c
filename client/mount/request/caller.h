/* SPDX-License-Identifier: MPL-2.0 */
/* Inspects the thread that made a request, by reading /proc. Each check costs a few
 * system calls, so handlers use them only in rare cases. Any thread may call these
 * functions. */
#ifndef CLIENT_MOUNT_REQUEST_CALLER_H
#define CLIENT_MOUNT_REQUEST_CALLER_H

#include "client/mount/mount.h"
#include "msgs/posix_acl.h"

/* Returns true if a pending signal will end THREAD as soon as its system call returns.
 */
bool caller_is_dying (pid_t thread);
/* Returns the ID of the process of THREAD, or 0 if it is unknown. A correct GUESS makes
 * the call cheaper. */
uint32_t caller_process (pid_t thread, uint32_t guess);
/* Returns true if THREAD has the name PROGRAM, or PROGRAM.SUFFIX. */
bool caller_is_program (pid_t thread, const char *program);
/* Returns true if THREAD has the name smbd, or smbd[CLIENT]. */
bool caller_is_samba (pid_t thread);
/* Returns true if the process of THREAD has an instance of io_uring. */
bool caller_has_io_uring (pid_t thread);
/* Returns true if THREAD, which must wait for a reply, runs a request of io_uring. */
bool caller_is_io_uring (pid_t thread);
/* Returns true if THREAD is unknown, or has a capability that overrides modes in its
 * own user namespace. */
bool caller_may_bypass_modes (pid_t thread);
/* Returns true for any thread of nfs-ganesha, which renames its threads. */
bool caller_is_ganesha (pid_t thread);
/* Returns true if the caller is root and has CAPABILITY, such as CAP_FSETID. */
bool caller_has (fuse_req_t req, int capability);
/* Returns the *N groups of the requesting thread. Free the result. */
gid_t *caller_groups (fuse_req_t req, size_t *n);
/* Returns true if a change of the mode by the caller keeps the set-group-ID bit of a
 * file of GROUP. */
bool caller_may_keep_setgid (fuse_req_t req, gid_t group);
/* Returns true if the mode, owner and ACL of FILE give the caller the permissions
 * NEEDED, a set of S_IROTH, S_IWOTH and S_IXOTH. */
bool caller_may_access (fuse_req_t req, const struct stat *file, posix_acl_t acl,
                        mode_t needed);
/* Repeats the kernel's permission check for an open with O_CREAT and FLAGS that finds
 * FILE in DIR. */
bool caller_may_open (fuse_req_t req, const struct stat *dir, const struct stat *file,
                      posix_acl_t acl, int flags);

#endif
