using System.Collections.Immutable;

namespace Gossip.Actors.Messaging.Publishing;

/// <summary>Publish calls that go to their topic as one, and fit one entry together.</summary>
internal sealed class PublishBatch
{
    private readonly List<Payload> _payloads = [];
    private readonly List<IPublishCall> _calls = [];
    private PayloadListSize _size;

    public ImmutableArray<Payload> Payloads => [.. _payloads];

    public int Calls => _calls.Count;

    public bool AllowsEarlyPush { get; private set; } = true;

    public Task WhenCallersContinue() => Task.WhenAll(_calls.Select(call => call.Continued));

    /// <summary>False when the entry has no room for these payloads.</summary>
    public bool TryAdd(IPublishCall call, ReadOnlySpan<Payload> payloads)
    {
        var size = _size.With(payloads);
        if (Calls > 0 && !size.FitsEntry)
        {
            return false;
        }

        _size = size;
        _payloads.AddRange(payloads);
        _calls.Add(call);
        AllowsEarlyPush &= call.AllowsEarlyPush;
        return true;
    }

    /// <summary>Gives each call its own receipts, or the failure of all.</summary>
    public void End(Task<ImmutableArray<Receipt>> answer)
    {
        if (answer.Exception?.InnerException is { } failure)
        {
            _calls.ForEach(call => call.Fail(failure));
            return;
        }

        var receipts = answer.Result.AsSpan();
        foreach (var call in _calls)
        {
            receipts = receipts[call.Take(receipts)..];
        }
    }
}
