/* SPDX-License-Identifier: MPL-2.0 */
/* The values in AccessRow and AccessReason, which explain who can access a path. */
#ifndef MSGS_ACCESS_H
#define MSGS_ACCESS_H

enum access_may {
    MAY_READ = 1,   /* read the file, or list all names of the directory */
    MAY_ADD = 2,    /* create a name in the directory */
    MAY_CHANGE = 4, /* change the content or the attributes */
    MAY_REMOVE = 8, /* remove this name */
    MAY_MANAGE = 16,
    MAY_REMOVE_INSIDE = 32,
};

enum access_holder {
    HOLDER_USER,
    HOLDER_GROUP, /* also everyone */
    HOLDER_KEY,
    HOLDER_ACCESS_KEY,
    HOLDER_MOUNT,
    HOLDER_LINK,
    HOLDER_PUBLIC,
};

enum access_cause {
    /* These causes deny an action. */
    CAUSE_NO_SHARE, /* no share grants enough */
    CAUSE_PRIVATE,  /* likewise, and the path is a private directory */
    CAUSE_DISABLED, /* the user, or the owner of the key, is disabled */
    CAUSE_EXPIRED,
    CAUSE_KEY_LIMIT, /* the credential does not include the action */
    CAUSE_KEY_SCOPE, /* the credential does not reach the object */
    CAUSE_MODE,      /* the mode or the ACL of the path */
    CAUSE_MIRROR,
    /* These causes allow an action. */
    CAUSE_ADMIN = 32,
    CAUSE_SHARE,  /* a share on the path */
    CAUSE_RECENT, /* likewise, together with the one-day rule */
    CAUSE_UPLOAD, /* the object belongs to a multipart upload of the key */
    /* These causes add a remark to an allowed action. */
    CAUSE_OTHER_NAME = 64, /* only another hard link, the path, gives the access */
    CAUSE_ANY_CALLER,      /* the mount does not check the permissions of its users */
};

#endif
