using Gossip.Actors.Api.Adapters.Outbox;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Hosting;

/// <summary>An outbox that a host runs. Its health check is degraded while it fails.</summary>
internal sealed class HostedOutbox(OutboxOptions options) : IHealthCheck
{
    public static readonly string[] Tags = ["gossip"];

    private volatile string? _fault;

    /// <summary>The name of both the actor and the health check.</summary>
    public string Name { get; } = $"gossip-outbox-{options.Name}";

    public HealthCheckResult Health =>
        _fault is { } reason ? HealthCheckResult.Degraded(reason) : HealthCheckResult.Healthy();

    public void Start(GossipNode node)
    {
        node.AddProblemSource(FindProblems, hasOwnHealthCheck: true);
        var props = GossipOutbox.Props(node, options, fault => _fault = fault);
        var supervisor = node.System.ActorOf(props, Name);

        // The actor starts later, and the node must not count as idle until then.
        _ = OutboxWatch.Of(supervisor, node, options);
    }

    public Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default) =>
        Task.FromResult(Health);

    /// <summary>The outbox's actor logs each attempt that fails.</summary>
    private IEnumerable<NodeProblem> FindProblems()
    {
        if (_fault is { } fault)
        {
            yield return new(
                NodeProblemCodes.OutboxFailed, fault,
                "Check the journal, and the peers that must acknowledge the messages.")
            {
                Subject = options.Name,
                StartLevel = LogLevel.None,
            };
        }
    }
}
