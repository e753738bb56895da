namespace Gossip.Actors.Packages;

/// <summary>A service through which the node finds the unpublished messages of an outbox.</summary>
internal interface IOutboxBacklog
{
    /// <summary>Returns a sentence for each topic, named as the application has named it.</summary>
    Task<IEnumerable<(string? Topic, string Description)>> FindDueAsync(CancellationToken stop);
}
