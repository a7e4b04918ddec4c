/* SPDX-License-Identifier: MPL-2.0 */
/* Divides the request slots of a server among users. A user gets another slot only
 * while holding fewer than twice the number of free ones, so each busy user leaves a
 * third of the remaining slots to the others. Any thread may call these functions. */
#ifndef CLIENT_GATEWAY_HTTP_SLOTS_H
#define CLIENT_GATEWAY_HTTP_SLOTS_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#define SLOTS 192

typedef struct slots {
    pthread_mutex_t lock;  /* guards the other members */
    uint32_t users[SLOTS]; /* the holder of each slot in use */
    unsigned n;
} slots_t;

/* Returns false if USER already has a full share. A VISITOR of one of USER's links is
 * refused earlier, so that USER keeps a part of the share. */
bool slots_take (slots_t *self, uint32_t user, bool visitor);
void slots_release (slots_t *self, uint32_t user);

#endif
