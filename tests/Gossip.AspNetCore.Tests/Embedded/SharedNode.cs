using Gossip.Actors;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.AspNetCore.Tests.Embedded;

/// <summary>One node for the applications of a test class, because a start is expensive.</summary>
public sealed class SharedNode : IAsyncLifetime
{
    public GossipNode Node { get; private set; } = null!;

    /// <summary>Registers the node and the test application's authentication.</summary>
    public void AddTo(IServiceCollection services) =>
        Application.AddSignIn(services.AddSingleton(Node));

    public async Task InitializeAsync() => Node = await GossipNode.StartAsync(
        Application.Options, NullLoggerFactory.Instance, TimeProvider.System, default);

    public async Task DisposeAsync() => await Node.DisposeAsync();
}
