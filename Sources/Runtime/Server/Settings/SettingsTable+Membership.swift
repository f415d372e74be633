// The rows of section `membership`: who is alive. Their ranges are the membership's own (`MembershipSettings`).

import CoterieMembership
import CoteriePrimitives
import CoterieNodeMachine

extension SettingsTable {
    static let membership: [Setting] = [
        .span(
            "membership.probeInterval", \.replication.membership.probeInterval, .milliseconds(10) ... .seconds(60),
            "How often a node probes one of its peers."),
        .span(
            "membership.probeTimeout", \.replication.membership.probeTimeout, .milliseconds(1) ... .seconds(60),
            "How long a probe waits before other members are asked to probe."),
        .count(
            "membership.indirectProbes", \.replication.membership.indirectProbes, 0 ... 32,
            "How many members are asked to probe one that did not answer."),
        .count(
            "membership.maxHintedProbes", \.replication.membership.maxHintedProbes, 0 ... 1_024,
            "The most concurrent probes caused by broken connections and timeouts."),
        .count(
            "membership.maxRelays", \.replication.membership.maxRelays, 0 ... 65_536,
            "The most concurrent probes on behalf of other members."),
        .span(
            "membership.gossipInterval", \.replication.membership.gossipInterval, .milliseconds(1) ... .seconds(60),
            "How often pending gossip is sent, besides what probes carry."),
        .count(
            "membership.gossipFanout", \.replication.membership.gossipFanout, 1 ... 32,
            "How many members receive each round of gossip."),
        .count(
            "membership.retransmitMultiplier", \.replication.membership.retransmitMultiplier, 1 ... 32,
            "How often a node sends each update, multiplied by the digits of the member count."),
        .size(
            "membership.maxGossipBytes", \.replication.membership.maxGossipBytes, 64 ... 65_507,
            "The largest gossip message."),
        .span(
            "membership.gossipToTheDead", \.replication.membership.gossipToTheDead, .zero ... .seconds(86_400),
            "How long dead members still receive gossip, so that they can refute it."),
        .span(
            "membership.deadProbeInterval", \.replication.membership.deadProbeInterval,
            .milliseconds(10) ... .seconds(86_400), "How often a dead member that is still connected is probed."),
        .span(
            "membership.exchangeInterval", \.replication.membership.exchangeInterval,
            .milliseconds(10) ... .seconds(86_400), "How often the whole member table is exchanged with one peer."),
        .count(
            "membership.suspicionMultiplier", \.replication.membership.suspicionMultiplier, 1 ... 32,
            "Probe intervals until a confirmed suspect is declared dead; more above ten members."),
        .count(
            "membership.unconfirmedMultiplier", \.replication.membership.unconfirmedMultiplier, 1 ... 60,
            "How many times longer an unconfirmed suspicion lasts."),
        .count(
            "membership.maxHealthMultiplier", \.replication.membership.maxHealthMultiplier, 1 ... 64,
            "The largest factor by which a node that seems slow itself extends its timeouts."),
        .flag(
            "membership.tellsTheAccused", \.replication.membership.tellsTheAccused,
            "Notify a suspected member first, so that it can refute."),
        .flag(
            "membership.noticesOwnAbsence", \.replication.membership.noticesOwnAbsence,
            "Restart timeouts after this node was paused."),
        .flag(
            "membership.trustsOwnEyes", \.replication.membership.trustsOwnEyes,
            "Treat a reported death as a suspicion if that member has just answered a local probe."),
    ]
}
