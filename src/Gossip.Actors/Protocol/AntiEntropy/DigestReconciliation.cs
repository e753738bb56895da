namespace Gossip.Actors.Protocol.AntiEntropy;

/// <summary>
/// Finds which digests of a topic differ from a peer's, without showing all of them.
/// </summary>
internal sealed class DigestReconciliation
{
    private readonly Dictionary<UInt128, LogDigest> _digests;
    private readonly IReconciliation _exchange;
    private readonly IReconciler _method;
    private readonly UInt128 _key;
    private readonly bool _isShort;
    private bool _isInitiator;

    /// <param name="method">Finds the differences.</param>
    /// <param name="key">Of the exchange.</param>
    /// <param name="digests">What this node holds.</param>
    /// <param name="roundKey">Of the round, if it has one: elements may then be short.</param>
    /// <param name="fullThreshold">The share of differences above which it gives up.</param>
    public DigestReconciliation(
        IReconciler method,
        UInt128 key,
        IReadOnlyDictionary<LogId, LogDigest> digests,
        RoundKey? roundKey,
        double fullThreshold)
    {
        (_method, _key) = (method, key);
        _isShort = roundKey is not null && method.TakesShortElements;
        _digests = new(digests.Count);
        foreach (var digest in digests.Values)
        {
            _digests[_isShort ? roundKey!.ElementOf(digest) : digest.Element] = digest;
        }

        _exchange = method.Start(ElementSet.Of(_digests.Keys, _isShort), key, fullThreshold);
    }

    public string Method => _method.Name;

    /// <summary>Whether it is known which digests differ, or the method gave up.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Bytes of messages so far, both ways.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Set if the method ended without the differences, so that digests are shown in pages.
    /// </summary>
    public ReconciliationOutcome.TooDifferent? GivenUp { get; private set; }

    /// <summary>Why it did, for people; null if it did not.</summary>
    public string? GaveUp => GivenUp?.Reason switch
    {
        null => null,
        GiveUpReason.ManyDifferences =>
            $"about {GivenUp.Estimate} digests of {_digests.Count} logs differ",
        GiveUpReason.LimitExceeded => "the difference is too large for the method",
        GiveUpReason.Stalled => "no progress",
        _ => "a malformed message",
    };

    /// <summary>
    /// The logs of which the side that began has a digest that the other lacks, in an order that
    /// both know; null where this side does not hold the log. Empty if elements are not short:
    /// they do not tell the log.
    /// </summary>
    public IReadOnlyList<LogId?> Numbered { get; private set; } = [];

    /// <summary>The first message; the side that begins sends it.</summary>
    public ReconciliationPart? Begin()
    {
        _isInitiator = true;
        return Follow(_exchange.Begin(), out _);
    }

    /// <summary>
    /// Answers a message. <paramref name="toShow"/> are the digests that the peer lacks, once they
    /// are known; null until then, and if the method gave up.
    /// </summary>
    public ReconciliationPart? Answer(
        ReconciliationPart part, out IReadOnlyCollection<LogDigest>? toShow)
    {
        Bytes += part.Message.Length;
        return Follow(_exchange.Take(part.Message.Span), out toShow);
    }

    private ReconciliationPart? Follow(
        ReconciliationStep step, out IReadOnlyCollection<LogDigest>? toShow)
    {
        (toShow, IsOver) = (null, step.Outcome is not null);
        switch (step.Outcome)
        {
            case ReconciliationOutcome.Found(var elements) found:
                toShow = [.. elements.Select(e => _digests[e]).OrderBy(digest => digest.Log)];
                Numbered = !_isShort ? []
                    : _isInitiator ? [.. elements.Order().Select(e => _digests[e].Log)]
                    : LogsOf(found.OnlyThere);
                break;
            case ReconciliationOutcome.TooDifferent gaveUp:
                GivenUp = gaveUp;
                break;
        }

        Bytes += step.Message.Length;
        return step.Message.IsEmpty ? null : new(_method.WireName, _key, step.Message);
    }

    /// <summary>Finds the logs of the other side's elements among those held here.</summary>
    private LogId?[] LogsOf(IEnumerable<UInt128> elements)
    {
        ulong[] wanted = [.. elements.Order().Select(e => RoundKey.LogOf((ulong)e))];
        var logs = new Dictionary<ulong, LogId?>();
        Array.ForEach(wanted, log => logs[log] = null);
        foreach (var (element, digest) in _digests)
        {
            var log = RoundKey.LogOf((ulong)element);
            if (logs.TryGetValue(log, out var other) && (other is null || !logs.Remove(log)))
            {
                logs[log] = digest.Log; // Of two that look alike neither is meant.
            }
        }

        return [.. wanted.Select(log => logs.GetValueOrDefault(log))];
    }
}
