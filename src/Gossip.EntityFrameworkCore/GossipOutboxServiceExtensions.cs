using Gossip.Actors.Api.Packages;
using Gossip.Actors.Hosting;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking.Internal;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Update;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.EntityFrameworkCore;

/// <summary>Adds an outbox to an application's services.</summary>
public static class GossipOutboxServiceExtensions
{
    /// <summary>
    /// Lets a context publish and handle messages in its transactions, and adds the relay and its
    /// health check. Register the context and the node as usual, before or after this call. A
    /// process that calls <c>AddGossipMessages</c> instead of adding a node has no relay.
    /// </summary>
    /// <typeparam name="TContext">A context whose model has <c>AddGossipTables</c>.</typeparam>
    /// <exception cref="ArgumentOutOfRangeException">An option is not valid.</exception>
    /// <exception cref="InvalidOperationException">The context already has an outbox.</exception>
    public static IServiceCollection AddGossipOutbox<TContext>(
        this IServiceCollection services, DbOutboxOptions? options = null)
        where TContext : DbContext
    {
        options ??= new();
        options.Validate();
        var type = typeof(TContext);
        var others = services.Where(service => service.ServiceType == typeof(DbOutbox))
            .Select(service => (Type)service.ServiceKey!).ToList();
        if (others.Contains(type))
        {
            throw new InvalidOperationException($"AddGossipOutbox<{type.Name}> was called twice.");
        }

        var name = others.Exists(other => other.Name == type.Name) ? type.ToString() : type.Name;
        services.AddKeyedSingleton(type, (all, _) => new DbOutbox(name, type, options, all));
        services.AddSingleton(new StartPreparation(all => OutboxIn(all).BeginPreparation()));
        services.AddSingleton(all => CreateRelay(all, OutboxIn(all)));
        services.AddSingleton<IHostedService>(all => new HostBridge(OutboxIn(all).Copies));
        services.AddSingleton<IOutboxBacklog>(all => new DueRows(OutboxIn(all)));
        services.TryAddSingleton<IHandlerReview, UnsavedChanges>();
#pragma warning disable EF1001 // The listener says why it needs this service.
        services.ConfigureDbContext<TContext>((all, context) => RestoringStrategies.AddTo(context)
            .AddInterceptors(OutboxIn(all).Commits)
            .UseLoggerFactory(new QuietLogs(
                context.Options.FindExtension<CoreOptionsExtension>()?.LoggerFactory
                    ?? all.GetRequiredService<ILoggerFactory>()))
            .ReplaceService<ILocalViewListener, UnsavedChanges.Listener>()
            .ReplaceService<ICommandBatchPreparer, OutboxLastPreparer>());
#pragma warning restore EF1001
        services.AddLogging().AddHealthChecks().Add(new HealthCheckRegistration(
            $"gossip-outbox-{name}", all => OutboxIn(all).Monitor, null, ["gossip"]));
        return services;

        DbOutbox OutboxIn(IServiceProvider all) => all.GetRequiredKeyedService<DbOutbox>(type);
    }

    private static IHostedService CreateRelay(IServiceProvider services, DbOutbox outbox) =>
        outbox.IsNodeless || HostInspection.IsActive
            ? new AbsentRelay(outbox)
            : ActivatorUtilities.CreateInstance<RelayService>(
                services, outbox, outbox.RequireOfNode<HostedGossip>());
}
