using System.Data.Common;
using System.Security.Cryptography;
using System.Text;
using Microsoft.EntityFrameworkCore;

namespace Gossip.EntityFrameworkCore;

/// <summary>
/// One instance's turn to publish to a topic, which it keeps only while there are rows. A lease
/// expires when an observer has seen no change for long enough, so clocks need not agree.
/// </summary>
internal sealed class TopicLease(DbOutbox outbox, string topic)
{
    /// <summary>With the DID as the owner, a node that restarts need not wait for itself.</summary>
    private readonly string _self = outbox.Node.Did.ToString();

    private string? _alias;

    /// <summary>The order token as this relay left it after its last batch.</summary>
    private string _lastToken = "";

    private long _seenVersion;
    private long _seenAt;

    public bool IsHeld { get; private set; }

    private string Name => _alias ?? topic;

    /// <summary>Returns null while another instance is making progress.</summary>
    public async Task<OutboxTopic?> ReadIfFreeAsync(DbContext db, CancellationToken stop)
    {
        var state = await ReadAsync(db, stop).ConfigureAwait(false);
        if (state.Version != _seenVersion)
        {
            _seenVersion = state.Version;
            _seenAt = outbox.Time.GetTimestamp();
        }

        IsHeld = state.Owner == _self;
        var hasExpired = outbox.Time.GetElapsedTime(_seenAt) >= outbox.Options.LeaseDuration;
        return !HasOwner(state) || IsHeld || hasExpired ? state : null;
    }

    /// <summary>Fails if the row has changed since it was read.</summary>
    public async Task<bool> TryAcquireAsync(DbContext db, OutboxTopic seen, CancellationToken stop)
    {
        if (IsHeld)
        {
            return true;
        }

        var unchanged = RowIn(db).Where(row => row.Version == seen.Version);
        IsHeld = seen.Version == 0
            ? await TryInsertAsync(db, stop).ConfigureAwait(false)
            : await SetOwnerAsync(unchanged, _self, stop).ConfigureAwait(false) == 1;
        if (IsHeld && HasOwner(seen))
        {
            outbox.Logger.LeaseTakenOver(outbox.Name, topic, seen.Owner!);
        }

        return IsHeld;
    }

    /// <summary>
    /// Replaces the order token unless another relay has done so, and renews the lease. It ignores
    /// the owner, so that batches that take longer than a lease still make progress.
    /// </summary>
    public async Task<bool> TryAdvanceAsync(
        DbContext db, string previous, string token, CancellationToken stop)
    {
        var changed = await RowIn(db).Where(row => row.OrderToken == previous).ExecuteUpdateAsync(
            set => set
                .SetProperty(row => row.OrderToken, token)
                .SetProperty(row => row.Version, row => row.Version + 1),
            stop).ConfigureAwait(false);
        _lastToken = changed == 1 ? token : "";
        return changed == 1;
    }

    /// <summary>Returns whether this instance was still the owner.</summary>
    public async Task<bool> ReleaseAsync(DbContext db, CancellationToken stop)
    {
        var own = RowIn(db).Where(row => row.Owner == _self);
        var wasOwner = IsHeld && await SetOwnerAsync(own, null, stop).ConfigureAwait(false) == 1;
        IsHeld = false;
        return wasOwner;
    }

    /// <summary>Leaves a <see cref="StopMark"/>, unless another relay has published since.
    /// </summary>
    public async Task<bool> MarkStoppedAsync(DbContext db, CancellationToken stop)
    {
        var mark = StopMark.Of(outbox.Node);
        var unchanged = RowIn(db).Where(row => row.Owner == null && row.OrderToken == _lastToken);
        return _lastToken.Length > 0
            && await SetOwnerAsync(unchanged, mark, stop).ConfigureAwait(false) == 1;
    }

    private static bool HasOwner(OutboxTopic state) =>
        state.Owner is not null && !StopMark.Matches(state.Owner);

    private static Task<int> SetOwnerAsync(
        IQueryable<OutboxTopic> rows, string? owner, CancellationToken stop) =>
        rows.ExecuteUpdateAsync(
            set => set
                .SetProperty(row => row.Owner, owner)
                .SetProperty(row => row.Version, row => row.Version + 1),
            stop);

    private async Task<OutboxTopic> ReadAsync(DbContext db, CancellationToken stop)
    {
        var state = await RowIn(db).SingleOrDefaultAsync(stop).ConfigureAwait(false);
        if (state is not null && state.Topic != Name && _alias is null)
        {
            // The database ignores case, and another topic has this row. No topic contains a *.
            _alias = $"*{Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(topic)))}";
            return await ReadAsync(db, stop).ConfigureAwait(false);
        }

        return state ?? new() { Topic = Name };
    }

    private async Task<bool> TryInsertAsync(DbContext db, CancellationToken stop)
    {
        try
        {
            var row = new OutboxTopic { Topic = Name, Owner = _self, Version = 1 };
            await db.InsertAsync(row, stop).ConfigureAwait(false);
            return true;
        }
        catch (DbException)
        {
            if (await RowIn(db).AnyAsync(stop).ConfigureAwait(false))
            {
                return false;
            }

            throw;
        }
    }

    private IQueryable<OutboxTopic> RowIn(DbContext db) =>
        db.Rows<OutboxTopic>().Where(row => row.Topic == Name);
}
