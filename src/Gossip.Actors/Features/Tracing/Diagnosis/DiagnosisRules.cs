using System.Collections.Immutable;
using Stage = Gossip.Actors.Diagnosis.DiagnosisStage;

namespace Gossip.Actors.Features.Tracing.Diagnosis;

/// <summary>
/// The causes that this design can produce; docs/reference/diagnosing.md lists them.
/// </summary>
internal static class DiagnosisRules
{
    private const string Author = "its author";
    private const string Owner = "the topic's owner";
    private const string ThisNode = "the operator of this node";
    private const string ThatNode = "the operator of the node that lacks the entry";

    public static readonly ImmutableArray<DiagnosisRule> All =
    [
        new("Q1", Stage.Entry, "No node that was asked has heard of this entry.",
            "the person who asks",
            f => f.IsHeldSomewhere || f.IsHeardOf || f.Reports.Any(WasHeld) || IsPolicyMissing(f)
                || f.Route.Nodes.Any(n => n.Trace.Fault is not null)
                || (f.IsIsolated && (f.Obstacles.Any() || !f.Barred.IsEmpty)) ? null
                : $"nodes asked: {f.Reports.Length}; check the entry id and the topic"
                    + NoteOnExpiry(f)),
        new("Q3", Stage.Entry, "The entry is in another topic.", "the person who asks",
            f => f.WrongTopic is { } wrong ? $"it is in {f.Topic}, not in {wrong}" : null)
        {
            Command = f => Diagnose(f, f.Entry),
            RunsHere = _ => true,
        },

        new("A4", Stage.Log,
            "The log is closed because its author wrote two different histories of it.",
            Author, f => EndOf(f, "fork"))
        {
            Command = f => ShellCommand.Format("gossip publish", [f.Topic]),
        },
        new("A6", Stage.Log, "The entry lies after the end of its log, so it does not count.",
            Author, f => EndOf(f, "end", "rotation", "revocation", null)),

        new("H1", Stage.Holder, "Only nodes that are currently unreachable have the entry.",
            "the operator of its author, or of another node that had it",
            f => f.IsHeldSomewhere || !f.IsHeardOf || f.Reports.Any(WasHeld)
                || f.Theirs.Refusal is not null || IsPastEnd(f) ? null
                : $"no node has slot {f.Route.Dot?.Seq} (nodes asked: {f.Reports.Length}); the "
                    + "highest slot that any of them has is "
                    + $"{f.Reports.Max(t => t.Log?.Holdings.Last ?? 0)}"
                    + HowToSkip(f, f.Route.Dot)),
        new("H2", Stage.Holder,
            "The entry was deleted on all nodes, by retention or by the loss of a disk.",
            Owner, f => f.IsHeldSomewhere || !f.Reports.Any(WasHeld) ? null
                : "the nodes keep this log only from slot "
                    + $"{f.Reports.Max(t => t.Log?.Holdings.Floor ?? 1)}" + NoteOnExpiry(f)),
        new("H3", Stage.Holder, "The topic has failed on this node.",
            ThisNode,
            f => f.Here.Equals(f.Node) || f.IsHeldSomewhere ? null
                : f.Route.Nodes.FirstOrDefault(n => n.Node.Equals(f.Here))?.Trace.Fault)
        {
            Command = _ => "gossip status",
        },

        new("P12", Stage.Connection, "This node has banned or blocked the other node.", ThisNode,
            f => BarredOf(f) is not { } barred ? null
                : f.IsIsolated ? $"{barred.Did}: {barred.Reputation.BarReason}"
                : barred.Reputation.BarReason)
        {
            Command = f =>
                $"gossip peers {(BarredOf(f)!.Reputation.Blocked is null ? "pardon" : "unblock")} "
                + (f.IsIsolated ? BarredOf(f)!.Did : $"{f.Node}"),
        },
        Obstacle("P5", "The nodes have different network names.",
            problem => problem.Kind == PeerProblemKind.WrongNetwork),
        Obstacle("P6", "A member secret is missing or different.",
            problem => problem.IsAboutSecret),
        Obstacle("P11", "Connections stall, probably because large packets are dropped.",
            problem => problem.Kind == PeerProblemKind.Stalled, "the operator of the network"),
        Obstacle("P14", "The other node has banned or blocked this node.",
            problem => problem.Kind == PeerProblemKind.BarredByPeer,
            "the operator of the other node"),
        Obstacle("P15", "The other node runs a release that is too old.",
            problem => problem.Kind == PeerProblemKind.Outdated, "the operator of the other node"),
        new("P1", Stage.Connection, "The node is unreachable at its address.", ThatNode,
            f => !f.IsThere(EntryState.NotConnected) || IsExplained(f) || !HasAddress(f) ? null
                : $"{f.Peer!.Address}: {f.Peer.LastError ?? "not connected"}"),
        new("P2", Stage.Connection, "This node has no address for the other node.", ThisNode,
            f => f.IsThere(EntryState.NotConnected) && !IsExplained(f) && !HasAddress(f)
                ? "no peer has its address, and it has not connected" : null)
        {
            Command = _ => "gossip peers",
        },

        new("P13", Stage.Access, "The topic is not replicated to the node's region or cluster.",
            ThisNode, f => f.IsThere(EntryState.OutOfScope) && !f.Obstacles.Any()
                ? "the node is outside the topic's scope" : null)
        {
            Command = _ => "gossip config show",
            RunsHere = _ => false, // It reads files, and asks no node.
        },
        new("S8", Stage.Access,
            "This node has not received the topic's policy, so it serves no peers.",
            ThisNode, f => IsPolicyMissing(f) ? f.Policy!.Problem : null),
        new("S5", Stage.Access, "The topic's policy does not let the node read.", Owner,
            f => f.MayRead || f.Policy is not { Owner: not null } || IsByTrust(f) ? null
                : IsUnconfirmed(f) ? "it is invited, but has not been confirmed on this node"
                : "it is not invited to the topic")
        {
            Command = f => ShellCommand.Format(
                IsUnconfirmed(f) ? "gossip topics confirm" : "gossip topics invite",
                [f.Topic, $"{f.Node}"]),
        },
        new("S6", Stage.Access, "The node is not trusted enough to read the topic.", Owner,
            f => f.MayRead || !IsByTrust(f) ? null
                : $"the topic requires a trust score of {f.Policy!.Terms!.MinTrust}")
        {
            Command = f => $"gossip trust explain {f.Node}",
        },
        new("S1", Stage.Access, "The node has not joined the topic.", ThatNode,
            f => f.IsThere(EntryState.NotShared) && f.MayRead
                ? "it is connected but did not announce the topic" : null)
        {
            Command = f => ShellCommand.Format("gossip topics join", [f.TopicReference ?? f.Topic]),
        },
        new("S10", Stage.Access,
            "The node's copy of the policy does not allow the author to write.",
            Owner, f => f.IsThere(EntryState.NotAdmitted)
                ? "the author's invitation is missing there, or was revoked" : null)
        {
            Command = f => $"gossip sync {f.Node}",
            RunsHere = _ => true,
        },

        Refused("V1", "payload-mismatch", "The messages do not match the entry's signature."),
        Refused("V2", "signature-wrong", "The signature was not made by the author."),
        Refused("V6", "header-malformed", "The entry is malformed."),

        new("W1", Stage.Storage, "The node's disk is full.", ThatNode,
            f => FaultOf(f, "store-full")),
        new("W2", Stage.Storage, "The node cannot store entries.", ThatNode,
            f => f.Theirs.Fault is "store-full" ? null : FaultOf(f, "store-"))
        {
            Command = _ => "gossip status",
        },
        new("K2", Stage.Storage,
            "The topic has failed on the node, or is too busy to answer.", ThatNode,
            f => f.Theirs.Fault?.StartsWith("store-", StringComparison.Ordinal) == true ? null
                : FaultOf(f, ""))
        {
            Command = _ => "gossip status",
        },
        new("W4", Stage.Storage,
            "The node has deleted the entry, or its copy of the log starts after it.", ThatNode,
            f => f.IsThere(EntryState.Forgotten) && f.IsHeldSomewhere
                ? $"it keeps this log only from slot {f.Theirs.Log?.Holdings.Floor}" : null),
        new("W5", Stage.Storage,
            "The node skipped the entry because no peer could serve it at the time.",
            ThatNode, f => f.IsThere(EntryState.Lost) && f.IsHeldSomewhere
                ? "it asks each new peer for it once" : null)
        {
            Command = f => $"gossip sync {f.Node}",
            RunsHere = _ => true,
        },

        new("N2", Stage.Delivery, "The node has the entry, but is waiting for an earlier one.",
            ThatNode, f => f.IsThere(EntryState.Waiting)
                ? $"it waits for {f.Theirs.WaitsFor?.Name ?? "its turn"}"
                    + HowToSkip(f, f.Theirs.WaitsFor)
                : null)
        {
            Command = f => f.Theirs.WaitsFor is { } dot ? Diagnose(f, dot.Name) : null,
            RunsHere = _ => true,
        },
        new("N1", Stage.Delivery, "The entry is delivered, but a topic actor is parked.", ThatNode,
            f => f.IsThere(EntryState.Delivered) && f.ParkedActor is { } actor
                ? $"{actor} failed and receives no more entries" : null)
        {
            Command = f => ShellCommand.Format("gossip actor resume", [f.Topic, f.ParkedActor!]),
        },

        new("Q7", Stage.Transfer, "The entry has not arrived yet, but it is on its way.", "nobody",
            f => !f.IsThere(EntryState.Missing, EntryState.Unknown) || !f.IsHeldSomewhere ? null
                : f.Theirs.RequestedFrom is { } from ? $"the node has requested it from {from}"
                : "the next anti-entropy round will transfer it")
        {
            Command = f => $"gossip sync {f.Node}",
            RunsHere = _ => true,
            IsLast = true,
        },
        new("K5", Stage.Connection,
            "The node is a basic peer, which does not support this query.",
            ThatNode, f => f.IsThere(EntryState.NotSupported)
                ? "it did not announce support when it connected" : null)
        {
            IsLast = true,
            IsUnknown = true,
        },
        new("K7", Stage.Connection, "The node is connected, but does not answer.", ThatNode,
            f => f.IsThere(EntryState.NotAnswered) ? "the query timed out" : null)
        {
            IsLast = true,
            IsUnknown = true,
        },
    ];

    /// <summary>Whether the party that can fix a cause runs the node that was asked.</summary>
    public static bool IsHere(string who, DiagnosisFacts f) => who switch
    {
        ThisNode => true,
        ThatNode => f.Here.Equals(f.Node),
        Owner => f.Policy?.Owner is { } owner && f.Here.Equals(owner),
        Author => f.Route.Dot is { } dot && f.Here.Equals(dot.Log.Author),
        _ => false,
    };

    private static DiagnosisRule Obstacle(
        string code, string cause, Func<PeerProblem, bool> isOfRule,
        string who = "the operator of the node whose setting is wrong") => new(
        code, Stage.Connection, cause, who,
        f => f.Obstacles.FirstOrDefault(isOfRule)?.ToString());

    private static DiagnosisRule Refused(string code, string refusal, string cause) => new(
        code, Stage.Check, cause, Author,
        f => !f.Theirs.IsHeld && f.Theirs.Refusal is { } last && last.Code == refusal
            ? $"the node refused the copy from {last.From?.ToString() ?? "a peer"}" : null);

    private static string Diagnose(DiagnosisFacts f, string entry) =>
        $"gossip diagnose{ShellCommand.Option("--entry", entry)} --to {f.Node}"
        + ShellCommand.Option("--topic", f.Topic);

    /// <summary>Not a rule's command, since only a person knows that no copy will return.</summary>
    private static string HowToSkip(DiagnosisFacts f, Dot? missing) =>
        missing is { } dot && !f.Route.Topic.IsInMemory
            ? "; if all its copies are destroyed, skip it at each node that waits: "
                + ShellCommand.Format("gossip topics skip", [f.Topic, dot.Name])
            : "";

    private static string NoteOnExpiry(DiagnosisFacts f) =>
        f.Route.Topic.IsInMemory
            ? "; in a memory topic, it is normal that entries expire or end with a restart"
            : "";

    private static bool WasHeld(EntryTrace trace) =>
        trace.State is EntryState.Forgotten or EntryState.Lost;

    private static bool IsPastEnd(DiagnosisFacts f) =>
        f.Reports.Any(t => t.State == EntryState.PastEnd);

    private static string? EndOf(DiagnosisFacts f, params string?[] kinds) =>
        IsPastEnd(f) && kinds.Contains(f.LogEnd)
            ? $"{f.LogEnd ?? "an end"} at slot {f.Reports.Max(t => t.Log?.ClosedAt)}" : null;

    private static bool IsUnconfirmed(DiagnosisFacts f) =>
        f.Policy?.Members.Any(m => m.IsUnconfirmed && m.Did.Equals(f.Node)) == true;

    private static bool IsPolicyMissing(DiagnosisFacts f) => f.Policy is { Owner: null };

    private static PeerView? BarredOf(DiagnosisFacts f) =>
        f.IsIsolated ? f.Barred.FirstOrDefault()
        : f.Peer?.Reputation.IsBarred == true ? f.Peer
        : null;

    /// <summary>Whether another rule knows why the node is not connected.</summary>
    private static bool IsExplained(DiagnosisFacts f) =>
        BarredOf(f) is not null || f.Obstacles.Any();

    private static bool HasAddress(DiagnosisFacts f) => f.Peer is { Address.Length: > 0 };

    private static bool IsByTrust(DiagnosisFacts f) =>
        f.Policy?.Terms?.Kind == TopicKind.TrustGated && !IsUnconfirmed(f);

    private static string? FaultOf(DiagnosisFacts f, string prefix) =>
        f.IsThere(EntryState.Failed, EntryState.Missing, EntryState.Unknown)
        && f.Theirs.Fault?.StartsWith(prefix, StringComparison.Ordinal) == true
            ? $"its error is {f.Theirs.Fault}" : null;
}
