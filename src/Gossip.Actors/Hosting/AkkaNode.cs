using System.Reflection;
using Akka.Actor;
using Akka.Actor.Setup;
using Akka.DependencyInjection;
using Akka.Hosting;
using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Hosting;

/// <summary>
/// The node of <c>WithGossip</c>. It starts when Akka.Hosting reaches that call, or when a service
/// needs it earlier: the host starts its services one after the other, so a service that only
/// waited for the node would wait forever.
/// </summary>
/// <param name="source">The node's options.</param>
/// <param name="registered">The application's consumers.</param>
/// <param name="expectsServices">Whether to warn if <c>AddGossipNode</c> was not called.</param>
internal sealed class AkkaNode(
    OptionsSource source, NodeStartup.Registrations registered, bool expectsServices) : Setup
{
    private readonly Lock _gate = new();
    private Task<GossipNode>? _node;

    /// <summary>Blocks, because Akka.Hosting creates the actor system synchronously.</summary>
    public static AkkaConfigurationBuilder Add(
        AkkaConfigurationBuilder akka, Action<GossipBuilder>? configure,
        Func<GossipBuilder, OptionsSource> sourceOf, bool expectsServices = true) =>
        AddAsync(akka, configure, sourceOf, expectsServices).GetAwaiter().GetResult();

    /// <summary>Opens the node's resources, and adds it to the future actor system.</summary>
    public static async Task<AkkaConfigurationBuilder> AddAsync(
        AkkaConfigurationBuilder akka, Action<GossipBuilder>? configure,
        Func<GossipBuilder, OptionsSource> sourceOf, bool expectsServices = true)
    {
        var builder = new GossipBuilder();
        configure?.Invoke(builder);
        var source = HostInspection.IsActive ? StandInNode.Source : sourceOf(builder);
        var registered = NodeStartup.RegistrationsOf(akka);
        var services = RegistrationsIn(akka);
        var parts = builder.PartsOf(new NoServices()) with
        {
            ConsumerStarts = registered.ConsumerStarts,
            FindHostTime = FindHostTime,
            Copies = CopyGuard.Of(services.Where(each => !each.IsKeyedService)
                .Select(each => each.ImplementationInstance).OfType<HostBuilderContext>()
                .LastOrDefault()),
        };

        // Akka.Hosting passes no services, so a registered clock is out of reach.
        var setup = await GossipSetup
            .PrepareAsync(source.Options, parts, Clocks.Default, CancellationToken.None)
            .ConfigureAwait(false);
        var starter = new AkkaNode(source, registered, expectsServices);
        akka.AddSetup(setup)
            .AddSetup(starter)
            .AddHocon(setup.Config, HoconAddMode.Append)
            .WithActors((system, _) =>
                StartPreparations.BeginAll(services, ServicesOf(system), akka.GetType()))
            .WithActors(async (system, registry) => registry.Register<GossipNode>(
                (await starter.StartOnceAsync(system).ConfigureAwait(false)).Supervisor))
            .AddToNode(builder);
        return GossipHealth.AddTo(akka);
    }

    /// <summary>Null if the application starts the node itself, without WithGossip.</summary>
    public static Task<GossipNode>? TryStartAsync(ActorSystem system) =>
        system.Settings.Setup.Get<AkkaNode>() is { HasValue: true, Value: var starter }
            ? starter.StartOnceAsync(system)
            : null;

    /// <summary>The store is opened before Akka.Hosting offers any way to the host.</summary>
    private static IServiceCollection RegistrationsIn(AkkaConfigurationBuilder akka) =>
        typeof(AkkaConfigurationBuilder).GetFields(BindingFlags.Instance | BindingFlags.NonPublic)
            .Select(field => field.GetValue(akka)).OfType<IServiceCollection>().FirstOrDefault()
        ?? new ServiceCollection();

    /// <summary>It runs while the system starts, and so before the system has extensions.</summary>
    private static TimeSpan? FindHostTime(ActorSystem system) =>
        system.Settings.Setup.Get<DependencyResolverSetup>() is { HasValue: true, Value: var setup }
            ? HostSettings.FindShutdownTimeout(
                setup.DependencyResolver.GetService<IServiceProvider>())
            : null;

    private static IServiceProvider ServicesOf(ActorSystem system) =>
        DependencyResolver.For(system).Resolver.GetService<IServiceProvider>();

    private Task<GossipNode> StartOnceAsync(ActorSystem system)
    {
        lock (_gate)
        {
            // The caller may be an actor, whose context must not become the node's.
            return _node ??= Task.Run(() => StartNodeAsync(system));
        }
    }

    private async Task<GossipNode> StartNodeAsync(ActorSystem system)
    {
        try
        {
            var services = ServicesOf(system);
            var logs = services.GetRequiredService<ILoggerFactory>();
            var logger = logs.CreateLogger(HostingLog.Category);
            source.Review(services, system.Settings.Config).ForEach(logger.SettingIgnored);
            if (expectsServices && services.GetService<HostedGossip>() is null)
            {
                logger.ServicesMissing();
            }

            GossipSetup.Get(system).Clock.FollowIfAdvanceable(Clocks.Of(services));
            var node = await GossipNode.StartAsync(system, logs, CancellationToken.None)
                .ConfigureAwait(false);
            NodeStartup.ConnectToHost(node, services, registered.HasResponders);
            return node;
        }
        catch (Exception e)
        {
            GossipSetup.Get(system).Fail(e);
            throw;
        }
    }

    /// <summary>Akka.Hosting does not pass its service provider to extension methods.</summary>
    private sealed class NoServices : IServiceProvider
    {
        public object GetService(Type serviceType) => throw new InvalidOperationException(
            $"WithParts cannot resolve {serviceType.Name} inside WithGossip. Use the services of "
            + "AddAkka(name, (akka, services) => …) instead.");
    }
}
