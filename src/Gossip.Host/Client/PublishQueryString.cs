using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Client;

/// <summary>Query string of a publish: acknowledgements, their timeout, and the key.</summary>
internal sealed record PublishQueryString(
    int Acks = 0, string? AcksTimeout = null, string? Key = null, string? PartitionKey = null)
{
    public static readonly PublishQueryString None = new();

    public string? MessageId { get; init; }

    public string? Subject { get; init; }

    public string? TimeToLive { get; init; }

    public string? Delay { get; init; }

    public string? DelayKey { get; init; }

    /// <summary>The version of a write to a latest-value topic.</summary>
    public long? Version { get; init; }

    /// <summary>Whether the whole input is one request, so that a retry is the same publish.
    /// </summary>
    public bool IsOneRequest => (Key ?? MessageId ?? DelayKey) is not null;

    /// <summary>What identifies a retry, for messages to the user.</summary>
    public string RetryName =>
        Key is not null ? "idempotency key" : MessageId is not null ? "message id" : "delay key";

    public override string ToString()
    {
        var pairs = new (string Name, string? Value)[]
        {
            (PublishQuery.Acks, Acks > 0 ? $"peers({Acks})" : null),
            (PublishQuery.AcksTimeout, AcksTimeout),
            (PublishQuery.Key, Key),
            (PublishQuery.PartitionKey, PartitionKey),
            (PublishQuery.MessageId, MessageId),
            (PublishQuery.Subject, Subject),
            (PublishQuery.TimeToLive, TimeToLive),
            (PublishQuery.Delay, Delay),
            (PublishQuery.DelayKey, DelayKey),
            (PublishQuery.Version, Version is null ? null : $"{Version}"),
        };
        var query = string.Join('&', pairs
            .Where(pair => pair.Value is not null)
            .Select(pair => $"{pair.Name}={Uri.EscapeDataString(pair.Value!)}"));
        return query.Length > 0 ? $"?{query}" : "";
    }
}
