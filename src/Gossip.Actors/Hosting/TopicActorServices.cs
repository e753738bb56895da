using System.Reflection;
using Akka.Hosting;
using Gossip.Actors.Features.TopicActors;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Hosting;

/// <summary>
/// Attaches a topic actor whose constructor takes services. Each instance has a scope of its own.
/// </summary>
internal static class TopicActorServices
{
    /// <param name="node">Node that runs the actor.</param>
    /// <param name="services">Services for the actor's constructor.</param>
    /// <param name="topic">Topic whose entries the actor gets.</param>
    /// <param name="name">Name of the actor; null: that of its type.</param>
    /// <param name="stop">Cancels the wait.</param>
    public static Task AttachAsync<T>(
        GossipNode node, IServiceProvider services, string topic, string? name,
        CancellationToken stop)
        where T : TopicActor => AttachAsync<T>(node, services, topic, name, new(), stop);

    /// <exception cref="InvalidOperationException">A service is not registered.</exception>
    public static async Task AttachAsync<T>(
        GossipNode node, IServiceProvider services, string topic, string? name,
        TopicActorOptions options, CancellationToken stop)
        where T : TopicActor
    {
        name ??= typeof(T).Name;
        if (MissingService(typeof(T), services) is { } missing)
        {
            throw new InvalidOperationException(
                $"Topic actor '{name}' cannot be created: the parameter '{missing.Name}' of the "
                + $"constructor of {typeof(T).Name} needs the service {missing.ParameterType}, "
                + "which is not registered.");
        }

        await DeferredStart.RunAsync(node, topic, name, StartAsync, stop).ConfigureAwait(false);

        async Task StartAsync(CancellationToken cancellation)
        {
            var traits = TopicActorRegistration.TraitsOf(typeof(T), name);
            var actor = await node.UseAndAttachAsync(
                topic, name, () => Create<T>(services), options, traits, cancellation)
                .ConfigureAwait(false);

            // A class that runs several times is found by the first one.
            ActorRegistry.For(node.System).TryRegister<T>(actor);
        }
    }

    private static T Create<T>(IServiceProvider services)
    {
        var scope = services.CreateAsyncScope();
        TopicActor.DisposeWithInstance(scope);
        return ActivatorUtilities.CreateInstance<T>(scope.ServiceProvider);
    }

    /// <summary>Returns a parameter without a service, unless a constructor has all.</summary>
    private static ParameterInfo? MissingService(Type actor, IServiceProvider services)
    {
        // Some containers cannot tell. The actor is then parked when it is created.
        if (services.GetService<IServiceProviderIsService>() is not { } known)
        {
            return null;
        }

        var missing = Array.ConvertAll(
            actor.GetConstructors(),
            constructor => Array.Find(constructor.GetParameters(), p => !IsAvailable(p, known)));
        return missing.Contains(null) ? null : missing.FirstOrDefault();
    }

    private static bool IsAvailable(ParameterInfo parameter, IServiceProviderIsService known) =>
        parameter.HasDefaultValue
        || (parameter.GetCustomAttribute<FromKeyedServicesAttribute>() is { } keyed
            ? known is not IServiceProviderIsKeyedService byKey
                || byKey.IsKeyedService(parameter.ParameterType, keyed.Key)
            : known.IsService(parameter.ParameterType));
}
