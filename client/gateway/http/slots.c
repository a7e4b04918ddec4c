/* SPDX-License-Identifier: MPL-2.0 */
/* The slots are few, so both functions scan those in use. */
#include "client/gateway/http/slots.h"

bool slots_take (slots_t *self, uint32_t user, bool visitor)
{
    unsigned held = 0;

    pthread_mutex_lock (&self->lock);
    for (unsigned i = 0; i < self->n; i++)
        held += self->users[i] == user;
    const bool allowed = held < (visitor ? 1 : 2) * (SLOTS - self->n);
    if (allowed)
        self->users[self->n++] = user;
    pthread_mutex_unlock (&self->lock);
    return allowed;
}

void slots_release (slots_t *self, uint32_t user)
{
    pthread_mutex_lock (&self->lock);
    for (unsigned i = 0; i < self->n; i++)
        if (self->users[i] == user) {
            self->users[i] = self->users[--self->n];
            break;
        }
    pthread_mutex_unlock (&self->lock);
}
