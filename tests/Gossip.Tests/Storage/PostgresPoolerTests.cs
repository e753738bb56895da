using Gossip.Actors.Transport;
using Gossip.Tests.Nodes;

namespace Gossip.Tests.Storage;

[Row("E1")]
[Slow]
public sealed class PostgresPoolerTests(PostgresServer server) : IClassFixture<PostgresServer>
{
    /// <summary>PgBouncer gives a connection of the server to only 20 clients at a time.</summary>
    [ShellFact(PgBouncer.Probe)]
    public async Task Thirty_topic_actors_store_events_through_PgBouncer_with_its_defaults()
    {
        var database = await server.CreateDatabaseAsync();
        using var pooler = await PgBouncer.StartAsync(database);
        await using var cluster = new Cluster(new MemoryNetwork());
        var node = await cluster.StartAsync("a", o => o with { Database = pooler.Url });
        var first = await EventWriter.AttachAsync(cluster, node);
        Assert.Equal("stored", await EventWriter.WriteAsync(first));
        var actors = await Task.WhenAll(Enumerable.Range(0, 30).Select(
            i => node.AttachAsync(Cluster.Topic, $"writer-{i}", () => new EventWriter(), default)));

        // The first round waits for the actors to start, so only later ones write all at once.
        for (var round = 0; round < 3; round++)
        {
            var answers = await Task.WhenAll(actors.Select(EventWriter.WriteAsync));
            Assert.All(answers, answer => Assert.Equal("stored", answer));
        }
    }
}
