using Akka.Actor;
using Gossip.Actors;
using Gossip.Mqtt;

namespace Gossip.Host.Tests.Lifecycle.Instances;

/// <summary>A program without a .NET host, which starts the node and each part itself.</summary>
internal sealed class NodeInstance(Ending ending, Site site) : Instance
{
    private GossipNode? _node;
    private IAsyncDisposable[] _handlers = [];
    private MqttListener? _mqtt;

    public override async Task StartAsync()
    {
        _node = ending == Ending.SystemEnd
            ? await StartInApplicationSystemAsync()
            : await GossipNode.StartAsync(site.Options, site.Log, TimeProvider.System);
        _handlers =
        [
            await _node.Groups.JoinAsync<string>(
                Work.OrderTopic, Work.Group, Work.HandleAsync, Work.GroupOptions),
            await _node.StartResponderAsync<string, string>(
                Work.QuoteTopic, Work.RespondAsync, Work.ResponderOptions),
        ];
        _mqtt = await MqttListener.StartAsync(_node, site.MqttOptions, site.Log);
    }

    public override async Task FailToStartAsync(Func<Task> useNode)
    {
        using var occupant = Site.Occupy(site.Listen);
        var failure = await Assert.ThrowsAsync<GossipException>(StartAsync);
        Assert.StartsWith("address-", failure.Code, StringComparison.Ordinal);
    }

    public override Task PublishAsync(string topic, string text) =>
        _node!.PublishAsync(topic, text);

    public override async Task EndAsync()
    {
        // A listener is documented to need its disposal before the node's.
        await _mqtt!.DisposeAsync();
        if (ending == Ending.Stop)
        {
            await Task.WhenAll(_handlers.Select(handler => handler.DisposeAsync().AsTask()));
        }

        await (ending == Ending.SystemEnd
            ? _node!.System.Terminate()
            : _node!.DisposeAsync().AsTask());
    }

    protected override Task CleanUpAsync() => _mqtt is null ? Task.CompletedTask : EndAsync();

    private async Task<GossipNode> StartInApplicationSystemAsync()
    {
        var setup = await GossipSetup.PrepareAsync(
            site.Options, new GossipDependencies(), TimeProvider.System, CancellationToken.None);
        var bootstrap = BootstrapSetup.Create().WithConfig(setup.Config).And(setup);
        return await GossipNode.StartAsync(ActorSystem.Create("shop", bootstrap), site.Log);
    }
}
