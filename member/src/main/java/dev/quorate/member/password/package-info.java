/* SPDX-License-Identifier: Apache-2.0 */
/**
 * Checks and hashes the passwords of users without delaying other requests.
 *
 * <p>Starting points: {@link dev.quorate.member.password.PasswordPool}.
 *
 * <p>A bcrypt hash needs 50 ms of CPU time or more. So hashes run on a few threads of their own, clients take turns,
 * and verified passwords are cached. No password is kept in memory longer than its request, and none reaches a log or
 * an error message.
 *
 * <p>etcd hashes on the thread of each request, without a limit.
 */
@NullMarked
package dev.quorate.member.password;

import org.jspecify.annotations.NullMarked;
