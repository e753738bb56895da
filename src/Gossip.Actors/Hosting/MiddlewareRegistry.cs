using Gossip.Actors.Api.Packages;

namespace Gossip.Actors.Hosting;

/// <summary>The middleware of a hosted node, and the handlers that it can wrap.</summary>
internal sealed class MiddlewareRegistry
{
    private readonly List<(Type Middleware, Type? Handler)> _uses = [];
    private readonly HashSet<Type> _handlers = [];

    /// <summary>Without a handler, the middleware wraps all of them.</summary>
    public void Add(Type middleware, Type? handler) => _uses.Add((middleware, handler));

    public void AddHandler(Type handler) => _handlers.Add(handler);

    /// <summary>Adds the registrations of another builder after the present ones.</summary>
    public void AddAll(MiddlewareRegistry other)
    {
        _uses.AddRange(other._uses);
        _handlers.UnionWith(other._handlers);
    }

    /// <summary>
    /// Returns the middleware of a handler, beginning with the outermost. A class that several
    /// modules have registered runs once, at its first place.
    /// </summary>
    public Type[] Around(Type handler)
    {
        var all = _uses.Where(use => (use.Handler ?? handler) == handler)
            .Select(use => use.Middleware).Distinct().ToList();
        var separating = all.Where(typeof(ISeparatingMiddleware).IsAssignableFrom).ToList();
        var innermost = all.Where(typeof(IInnermostMiddleware).IsAssignableFrom).ToList();
        var own = all.Where(type => !separating.Contains(type) && !innermost.Contains(type));
        return [.. own.SelectMany(separating.Append).Skip(separating.Count), .. innermost];
    }

    /// <summary>A mistaken class would leave a handler without its inbox, for example.</summary>
    public void ThrowIfHandlerIsUnknown()
    {
        foreach (var (middleware, handler) in _uses)
        {
            if (handler is not null && !_handlers.Contains(handler))
            {
                throw new InvalidOperationException(
                    $"The middleware {middleware} is registered for {handler}, but no consumer "
                    + "group or responder has that class as its handler.");
            }
        }
    }
}
