using Gossip.Actors.Api.Packages;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Actors.Hosting;

/// <summary>Resolves a handler or a middleware for each use, or else creates it.</summary>
internal sealed class ScopedPart<T>(Type type)
    where T : class
{
    private readonly Lazy<ObjectFactory> _create =
        new(() => ActivatorUtilities.CreateFactory(type, []));

    public async Task UseAsync(IServiceProvider scope, Func<T, Task> use)
    {
        var registered = scope.GetService(type);
        var part = (T)(registered ?? _create.Value(scope, null));
        try
        {
            await use(part).ConfigureAwait(false);
        }
        finally
        {
            // The scope disposes only of what it has created itself.
            await DisposeAsync(registered is null ? part : null).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Creates the part, and throws if the registrations are at fault. Any other exception comes
    /// from a constructor, which may need what middleware sets for a message, such as a tenant.
    /// </summary>
    public async Task CheckAsync(IServiceProvider scope)
    {
        try
        {
            await UseAsync(scope, _ => Task.CompletedTask).ConfigureAwait(false);
        }
        catch (Exception e)
            when (!IsFromRegistrations(e) && !type.IsAssignableTo(typeof(IInnermostMiddleware)))
        {
            // If it fails for a message too, that attempt reports the exception.
        }
    }

    /// <summary>The container has no exception type of its own.</summary>
    private static bool IsFromRegistrations(Exception failure) =>
        failure.TargetSite?.Module.Assembly is { } thrower
        && (thrower == typeof(GossipNode).Assembly
            || thrower.FullName!.StartsWith(
                "Microsoft.Extensions.DependencyInjection", StringComparison.Ordinal));

    private static ValueTask DisposeAsync(object? part)
    {
        if (part is IAsyncDisposable disposable)
        {
            return disposable.DisposeAsync();
        }

        (part as IDisposable)?.Dispose();
        return ValueTask.CompletedTask;
    }
}
