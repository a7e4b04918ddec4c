/* SPDX-License-Identifier: MPL-2.0 */
/* Starts background threads, and waits on condition variables with a timeout. Timeouts
 * use the monotonic clock, so a change of the wall clock does not affect them. Any
 * thread may call these functions. */
#ifndef COMMON_THREAD_THREAD_H
#define COMMON_THREAD_THREAD_H

#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Starts a joinable thread that leaves asynchronous signals to the other threads of the
 * program. A STACK_SIZE of 0 selects the default. Returns 0 or an errno value. */
int thread_start (pthread_t *thread, size_t stack_size, void *(*run) (void *arg),
                  void *arg);

/* Initializes COND for thread_cond_wait. */
void thread_cond_init (pthread_cond_t *cond);
/* Waits like pthread_cond_wait, for at most NS nanoseconds. UINT64_MAX means no limit.
 * Returns false on timeout. */
bool thread_cond_wait (pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t ns);
/* Works in the same way for a semaphore. */
bool thread_sem_wait (sem_t *sem, uint64_t ns);

#endif
