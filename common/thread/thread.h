/* SPDX-License-Identifier: MPL-2.0 */
/* Conditions that are waited for during some time. Any thread. */
#ifndef COMMON_THREAD_THREAD_H
#define COMMON_THREAD_THREAD_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

/* For thread_cond_wait; pthread_cond_destroy ends it. */
void thread_cond_init (pthread_cond_t *cond);
/* As pthread_cond_wait, for at most NS; false when that is over. */
bool thread_cond_wait (pthread_cond_t *cond, pthread_mutex_t *lock, uint64_t ns);

#endif
