/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature;

import dev.quorate.member.app.Member;
import dev.quorate.server.datadir.Volume;
import dev.quorate.server.raft.MemberAssembly;
import dev.quorate.server.timeline.io.TimelineExchange;
import org.apiguardian.api.API;

/** A member that has loaded its data, and has not started Raft yet. */
@API(status = API.Status.INTERNAL)
public record RestoredMember(Member member, MemberAssembly.Ports ports, Volume volume, TimelineExchange timeline) {}
