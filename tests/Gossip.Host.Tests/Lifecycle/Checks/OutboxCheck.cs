using Gossip.EntityFrameworkCore;
using Gossip.Host.Tests.Lifecycle.Instances;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Host.Tests.Lifecycle.Checks;

/// <summary>A row that was committed is published once, by the instance or its successor.</summary>
internal sealed class OutboxCheck(Peer peer) : FeatureCheck
{
    private const string Topic = "sales";

    private readonly List<string> _committed = [];

    public override Task SendLastAsync(Instance instance) => CommitAsync(instance, "last");

    /// <summary>The rows of a key keep their order, so a repeat would precede the next row.
    /// </summary>
    public override async Task VerifySuccessorAsync(Instance ended, Instance successor)
    {
        await CommitAsync(successor, "next");
        await peer.ExpectAsync(Topic, _committed);
    }

    private async Task CommitAsync(Instance instance, string text)
    {
        await using var scope = instance.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ShopContext>();
        db.Publish(Topic, text, new() { PartitionKey = "ada" });
        await db.SaveChangesAsync();
        _committed.Add(text);
    }
}
