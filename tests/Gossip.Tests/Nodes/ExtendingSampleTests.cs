using System.Text;
using Gossip.Actors;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Tests.Nodes;

/// <summary>
/// Runs the first sample of docs/extending.md. The program of README.md is run by .ci/package.
/// </summary>
[Row("F12")]
public sealed class ExtendingSampleTests : IDisposable
{
    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(2));
    private readonly List<string> _received = [];

    public void Dispose() => _stop.Dispose();

    [Fact]
    public void The_page_shows_the_code_that_is_run_here() => Assert.Contains(
        SourceTree.Unindented(
            SourceTree.Read("docs/extending.md").Split("```csharp\n")[1].Split("```")[0]),
        SourceTree.Unindented(SourceTree.Read("tests/Gossip.Tests/Nodes/ExtendingSampleTests.cs")),
        StringComparison.Ordinal);

    [Fact]
    public async Task The_sample_receives_what_it_publishes()
    {
        await Assert.ThrowsAnyAsync<OperationCanceledException>(
            () => RunSampleAsync(new() { Listen = null }, _stop.Token));

        Assert.Equal(["hello"], _received);
    }

    private async Task RunSampleAsync(GossipOptions options, CancellationToken stop)
    {
        await using var node = await GossipNode.StartAsync(
            options, NullLoggerFactory.Instance, TimeProvider.System, stop);

        var topic = new TopicName("news");
        await node.JoinAsync(topic, stop);
        await node.PublishAsync(topic, [new Payload("hello"u8.ToArray())], stop);

        // To resume later at this node, save delivered.Position and pass it as "after".
        await foreach (var delivered in node.SubscribeAsync(topic, after: 0, stop))
        {
            Handle(delivered);
        }
    }

    private void Handle(DeliveredEntry delivered)
    {
        _received.AddRange(delivered.Payloads.Select(p => Encoding.UTF8.GetString(p.Data.Span)));
        _stop.Cancel();
    }
}
