using Gossip.AspNetCore.Contracts;

namespace Gossip.Host.Client;

/// <summary>Query string of a publish: acknowledgements, their timeout, and the key.</summary>
internal sealed record PublishQueryString(
    int Acks = 0, string? AcksTimeout = null, string? Key = null, string? PartitionKey = null)
{
    public static readonly PublishQueryString None = new();

    public override string ToString()
    {
        var pairs = new (string Name, string? Value)[]
        {
            (PublishQuery.Acks, Acks > 0 ? $"peers({Acks})" : null),
            (PublishQuery.AcksTimeout, AcksTimeout),
            (PublishQuery.Key, Key),
            (PublishQuery.PartitionKey, PartitionKey),
        };
        var query = string.Join('&', pairs
            .Where(pair => pair.Value is not null)
            .Select(pair => $"{pair.Name}={Uri.EscapeDataString(pair.Value!)}"));
        return query.Length > 0 ? $"?{query}" : "";
    }
}
