namespace Gossip.Actors.Packages;

/// <summary>Lets a package cope with messages that a fork or a revocation has withdrawn.</summary>
internal static class WithdrawalSupport
{
    /// <summary>
    /// Makes a reader get the copy of a withdrawn message even if it has had the original. A reader
    /// that serves many consumers needs this, because some of them may not have had it.
    /// </summary>
    public static SubscribeOptions RepeatCopies(SubscribeOptions options) =>
        options with { RepeatsWithdrawn = true };
}
