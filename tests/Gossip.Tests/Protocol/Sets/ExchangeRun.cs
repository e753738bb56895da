using Gossip.Actors.Protocol.AntiEntropy.Sets;

namespace Gossip.Tests.SetReconciliation;

/// <summary>
/// An exchange from its first message to its last. After an altered one a side may have no outcome.
/// </summary>
internal sealed record ExchangeRun(
    ReconciliationOutcome? A, ReconciliationOutcome? B, IReadOnlyList<byte[]> Messages)
{
    public static readonly IReconciler Bloom = Reconcilers.All.Single(r => r.Name == "bloom");
    public static readonly IReconciler Merkle = Reconcilers.All.Single(r => r.Name == "merkle");
    public static readonly IReconciler Rateless = Reconcilers.All.Single(r => r.Name == "rateless");

    public int Bytes => Messages.Sum(m => m.Length);

    /// <summary>What each side shows; fails if one of them gave up.</summary>
    public (IReadOnlyList<UInt128> A, IReadOnlyList<UInt128> B) Found => (
        Assert.IsType<ReconciliationOutcome.Found>(A).OnlyHere,
        Assert.IsType<ReconciliationOutcome.Found>(B).OnlyHere);

    /// <param name="method">Of both sides.</param>
    /// <param name="sets">A begins.</param>
    /// <param name="key">Of this exchange.</param>
    /// <param name="fullThreshold">None, unless a test is about it.</param>
    /// <param name="alter">What becomes of a message, by its number, on its way.</param>
    public static ExchangeRun Of(
        IReconciler method,
        SetPair sets,
        UInt128 key,
        double fullThreshold = double.PositiveInfinity,
        Func<int, byte[], byte[]>? alter = null)
    {
        var sides = new[]
        {
            method.Start(sets.A, key, fullThreshold),
            method.Start(sets.B, key, fullThreshold),
        };
        var outcomes = new ReconciliationOutcome?[2];
        var messages = new List<byte[]>();
        var step = sides[0].Begin();
        while (!step.Message.IsEmpty)
        {
            Assert.InRange(step.Message.Length, 1, Exchange.MessageBytesMax);
            var message = step.Message.ToArray();
            message = alter?.Invoke(messages.Count, message) ?? message;
            messages.Add(message);
            Assert.InRange(messages.Count, 1, 2 * Exchange.MessagesMax);

            var taker = messages.Count % 2;
            step = sides[taker].Take(message);
            outcomes[taker] = step.Outcome;
        }

        return new(outcomes[0], outcomes[1], messages);
    }
}
