using Gossip.Actors.Hosting;
using Gossip.TestKit.Cluster;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.TestKit;

/// <summary>
/// Connects the .NET hosts of several services in this process. Whatever their settings say, their
/// nodes keep all data in memory, use no ports, and share one clock. The test starts and stops the
/// hosts itself. Thread-safe.
/// </summary>
public sealed class TestHosts
{
    private readonly HostNetwork _network = new();
    private readonly Deadline _deadline;

    /// <summary>Creates a network without hosts, which is separate from all others.</summary>
    public TestHosts() => _deadline = new(Clock);

    /// <summary>The <see cref="TimeProvider"/> of all hosts, which a test can advance.</summary>
    public TestClock Clock { get; } = new();

    /// <inheritdoc cref="TestCluster.Timeout"/>
    public TimeSpan Timeout
    {
        get => _deadline.Timeout;
        set => _deadline.Timeout = value;
    }

    /// <summary>Makes a host connect to the others as a cluster member when it starts.</summary>
    /// <param name="services">The host's services, after all of its own registrations.</param>
    /// <exception cref="InvalidOperationException">They lack <c>AddGossip</c>.</exception>
    public void Add(IServiceCollection services)
    {
        if (!services.Any(service => service.ServiceType == typeof(GossipService)))
        {
            throw new InvalidOperationException(
                "Call AddGossip before you add a host. TestHosts cannot change the node of "
                + "WithGossip, so configure that one with settings.");
        }

        services.AddSingleton<TimeProvider>(Clock);
        services.AddSingleton<INodeAdjustment>(_network.Add);
    }

    /// <summary>
    /// Waits until the running hosts are connected and have the same messages, and their outboxes,
    /// schedules, consumer groups and topic actors have nothing left to do. That includes all work
    /// that their handlers cause meanwhile, in any host.
    /// </summary>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <exception cref="TimeoutException">It names the work that is left.</exception>
    /// <exception cref="InvalidOperationException">No host has been started.</exception>
    public Task WaitUntilIdleAsync(CancellationToken cancellationToken = default) =>
        _deadline.PollAsync(
            () => HostWork.FindAsync(_network.Running, cancellationToken), cancellationToken);
}
