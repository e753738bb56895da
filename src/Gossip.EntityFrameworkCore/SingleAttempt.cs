using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// Suspends the retrying execution strategy of a context. The relay and consumer groups retry with
/// a new context, which is safer than repeating a handler on entities that it has already changed.
/// </summary>
internal sealed class SingleAttempt(DbContext db) : ExecutionStrategy(db, 0, TimeSpan.Zero)
{
    protected override bool ShouldRetryOn(Exception exception) => false;
}
