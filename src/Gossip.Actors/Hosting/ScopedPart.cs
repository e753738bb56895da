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
