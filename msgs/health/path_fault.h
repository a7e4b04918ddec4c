/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the values of PathFault.kind, which workers report to the brokers. */
#ifndef MSGS_HEALTH_PATH_FAULT_H
#define MSGS_HEALTH_PATH_FAULT_H

#define PATH_FAULTS_MAX 32 /* in one NetworkReport */

enum path_fault {
    PATH_OK,
    PATH_UNREACHABLE, /* no port of the peer responds */
    PATH_PORT_CLOSED,
    PATH_MTU,
    PATH_UNRESOLVED, /* the peer's host name has no address */
};

#endif
