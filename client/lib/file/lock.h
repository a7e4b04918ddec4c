/* SPDX-License-Identifier: MPL-2.0 */
/* What a handle has locked. Brokers free the locks of who is silent for 30 seconds, so
 * its own count ends before that: what was written under them is committed no more. */
#ifndef CLIENT_LIB_FILE_LOCK_H
#define CLIENT_LIB_FILE_LOCK_H

struct dfs;

struct lock_table *lock_table_new (void);
void lock_table_destroy (struct lock_table **self_p);

/* In each turn of the I/O thread: lets the broker hear that this end is there, and
 * looks whether the locks are lost. */
void lock_table_keep_alive (struct dfs *dfs);
/* In the I/O thread: they are lost, as the session is another. */
void lock_table_mark_lost (struct dfs *dfs);
/* Lets go of all, at the end. */
void lock_table_release_all (struct dfs *dfs);

#endif
