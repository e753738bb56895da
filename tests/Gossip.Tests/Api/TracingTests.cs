using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Tests.Nodes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Library;

/// <summary>A trace follows an entry to other nodes, and what is published because of it.</summary>
[Collection(nameof(TracingTests))]
public sealed class TracingTests
{
    private static readonly TopicName Orders = new("traced-orders");
    private static readonly TopicName Bills = new("traced-bills");

    [Fact]
    public async Task A_trace_runs_from_a_publish_through_a_topic_actor_on_another_node()
    {
        var spans = new BlockingCollection<Activity>();
        using var listener = new ActivityListener
        {
            ShouldListenTo = source => source.Name == GossipNode.TraceSourceName,

            // Other tests publish meanwhile.
            Sample = (ref ActivityCreationOptions<ActivityContext> span) =>
                span.Tags?.Any(tag => tag.Value is string topic
                    && topic.StartsWith("traced-", StringComparison.Ordinal)) == true
                    ? ActivitySamplingResult.AllData
                    : ActivitySamplingResult.None,
            ActivityStopped = spans.Add,
        };
        ActivitySource.AddActivityListener(listener);
        await using var shop = await StartAsync([]);
        await using var office = await StartAsync([shop.Address!]);
        var biller = await office.AttachAsync(Orders, "biller", () => new Biller(), default);

        // It answers once it has replayed its past, which is not traced.
        await biller.Ask<string>(Biller.Ready, TimeSpan.FromMinutes(1));

        using (var request = new Activity("request").Start())
        {
            await shop.PublishAsync(Orders, "one beer"u8.ToArray(), default);
            using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
            string[] names = [$"publish {Orders}", $"publish {Bills}", $"process {Orders}"];
            var seen = Enumerable.Range(0, names.Length)
                .Select(_ => spans.Take(deadline.Token)).ToDictionary(span => span.DisplayName);

            Assert.Equal(names.Order(), seen.Keys.Order());
            Assert.All(seen.Values, span => Assert.Equal(request.TraceId, span.TraceId));
            Assert.Equal(seen[names[0]].SpanId, seen[names[2]].ParentSpanId);
            Assert.Equal(seen[names[2]].SpanId, seen[names[1]].ParentSpanId);
        }
    }

    private static Task<GossipNode> StartAsync(string[] bootstrap) => GossipNode.StartAsync(
        new()
        {
            AllowInMemory = true,
            Network = RigDefaults.Network,
            Listen = "127.0.0.1:0",
            Bootstrap = bootstrap,
            Topics = [Orders, Bills],
        },
        NullLoggerFactory.Instance, TimeProvider.System, default);

    private sealed class Biller : TopicActor
    {
        public const string Ready = "ready";

        public Biller() => Receive<string>(message => Sender.Tell(message));

        protected override Task OnEntryAsync(DeliveredEntry entry, CancellationToken stop)
        {
            Publish(Bills, new Payload("one bill"u8.ToArray()));
            return Task.CompletedTask;
        }
    }
}
