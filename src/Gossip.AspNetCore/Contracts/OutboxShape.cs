namespace Gossip.AspNetCore.Contracts;

/// <summary>The outbox of one context of EF Core, with its metrics by name.</summary>
internal sealed record OutboxShape(string Context, Dictionary<string, long> Figures);
