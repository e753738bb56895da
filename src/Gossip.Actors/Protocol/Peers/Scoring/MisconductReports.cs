namespace Gossip.Actors.Protocol.Peers.Scoring;

/// <summary>
/// Reports what a peer did. <see cref="Reputation"/> alone decides what follows from it.
/// </summary>
internal static class MisconductReports
{
    /// <summary>
    /// True when this reason for ending a session is abuse. Another version or network, a frame
    /// over this node's own limit, silence, and a second link are not.
    /// </summary>
    public static bool IsAbuse(GoodbyeCode code) =>
        code is GoodbyeCode.Malformed or GoodbyeCode.Unexpected or GoodbyeCode.WrongIdentity;

    /// <summary>Returns the goodbye code for a frame that was refused.</summary>
    public static GoodbyeCode GoodbyeFor(RefusalCode code) => code == RefusalCode.FrameTooLarge
        ? GoodbyeCode.TooLarge
        : GoodbyeCode.Malformed;

    /// <summary>Reports a session that ends by the peer's fault, if that is abuse.</summary>
    public static void Expelled(
        this Outbox outbox, Link link, Did proven, GoodbyeCode code, string reason)
    {
        if (IsAbuse(code))
        {
            outbox.Tell(new Signal.Misbehaved(link, proven, Misconduct.ProtocolAbuse, reason));
        }
    }

    /// <summary>Reports a wrong signature; it counts only if the sender is the author.</summary>
    public static void NotSigned(this Outbox outbox, Link link, Header header) =>
        outbox.Tell(new Signal.NotSigned(link, header.Log.Author, $"{header.Dot}"));

    /// <summary>
    /// Reports whether the answer to a pull was useful. Entries may be useless here without a fault
    /// (past a closure, or under a policy not yet known); an empty answer breaks a promise.
    /// </summary>
    public static void Answered(
        this Outbox outbox, Link link, GossipMessage.PullResponse said, bool isUseful)
    {
        if (isUseful)
        {
            outbox.Tell(new Signal.PromiseKept(link));
        }
        else if (said.Entries.IsEmpty)
        {
            outbox.PromiseBroken(link, $"its answer to pull {said.Request} was empty");
        }
    }

    public static void PromiseBroken(this Outbox outbox, Link link, string evidence) =>
        outbox.Tell(new Signal.Misbehaved(link, null, Misconduct.PromiseBroken, evidence));
}
