namespace Gossip.Host.Contracts;

/// <summary>Result of a publish command.</summary>
internal sealed record PublishSummary(
    string Event, string Topic, long Payloads, long Entries, double Seconds, bool Complete);
