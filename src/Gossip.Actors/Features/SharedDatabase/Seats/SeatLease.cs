using Gossip.Actors.Features.SharedDatabase.Registry;
using Gossip.Actors.Features.SharedDatabase.Rules;
using Microsoft.Extensions.Logging;

namespace Gossip.Actors.Features.SharedDatabase.Seats;

/// <summary>
/// An instance's hold on its seat, from before its node starts until after its store has closed.
/// Thread-safe.
/// </summary>
internal sealed class SeatLease : ISeatAdmission, IAsyncDisposable
{
    /// <summary>It bounds how late an instance learns of a new or vacant seat.</summary>
    public static readonly TimeSpan RenewalInterval = TimeSpan.FromSeconds(1);

    /// <summary>The wait between two attempts to get a seat.</summary>
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Anybody can claim a seat, and must not be able to flood the database.</summary>
    private static readonly TimeSpan LookupInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>A seat that is not released becomes vacant when its lock ends.</summary>
    private static readonly TimeSpan ReleaseTimeout = TimeSpan.FromSeconds(2);

    private readonly Passphrase? _passphrase;
    private readonly TimeProvider _time;
    private readonly Lock _gate = new();

    /// <summary>A slow host can outlast the lease before any job runs.</summary>
    private readonly ITimer _renewals;

    private Task _renewal = Task.CompletedTask;
    private Task<SeatList>? _nextLookup;
    private volatile SeatList _list = SeatList.Empty;

    private SeatLease(
        ISeatRegistry registry, Seat own, byte[] secret, Passphrase? passphrase,
        TimeProvider time)
    {
        (Registry, Own, Secret, _passphrase, _time) = (registry, own, secret, passphrase, time);
        _renewals = time.CreateTimer(_ => Renew(), null, RenewalInterval, RenewalInterval);
    }

    public ISeatRegistry Registry { get; }

    /// <summary>The seat as it was taken, with the time for which it had been unused.</summary>
    public Seat Own { get; }

    public byte[] Secret { get; }

    public string Application => Own.Application;

    public SeatClaim? Claim => Own.Claim;

    public required P256Signer Signer { get; init; }

    /// <summary>Whether this instance has created the seat.</summary>
    public bool IsNew => Own.Runs == 1;

    public SeatList List => _list;

    /// <summary>Takes the seat that was used last, or creates one. It owns the registry.</summary>
    /// <exception cref="StoreException">The database cannot be used.</exception>
    /// <exception cref="GossipException">key-…: the passphrase does not fit the seat.</exception>
    public static async Task<SeatLease> TakeAsync(
        ISeatRegistry registry, string application, Passphrase? passphrase, TimeProvider time,
        ILogger logger, CancellationToken stop)
    {
        try
        {
            var secret = await registry.OpenAsync(stop).ConfigureAwait(false);
            var wait = new SilentSeatNotice(logger);
            for (var began = time.GetTimestamp(); ;)
            {
                var list = await registry.ListAsync(stop).ConfigureAwait(false);
                var choice = list.Choose(application, time.GetElapsedTime(began));
                if (await TryFollowAsync(registry, choice, passphrase, stop).ConfigureAwait(false)
                    is var (own, signer))
                {
                    own = own with { IsTakenOver = list.Find(own.Id) is { } it && list.MayRun(it) };
                    return new(registry, own, secret, passphrase, time) { Signer = signer };
                }

                wait.LogOnce(list);
                await Task.Delay(RetryInterval, time, stop).ConfigureAwait(false);
            }
        }
        catch (Exception)
        {
            await registry.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Leaves further renewals to the caller.</summary>
    public void EndRenewals() => _renewals.Dispose();

    /// <exception cref="StoreException">The database cannot be read.</exception>
    public async Task<SeatList> RefreshAsync(CancellationToken stop) =>
        _list = await Registry.ListAsync(stop).ConfigureAwait(false);

    /// <exception cref="GossipException">key-…: the passphrase does not fit the key.</exception>
    public P256Signer OpenKey(string name, string pem) => OpenKey(name, pem, _passphrase);

    /// <summary>Instances that know each other can reconnect without the database.</summary>
    public async Task<bool?> ConfirmAsync(Did peer, SeatClaim claim, CancellationToken stop)
    {
        try
        {
            return List.Find(peer)?.Claim == claim
                || (await LookUpAsync().WaitAsync(stop).ConfigureAwait(false)).Find(peer)?.Claim
                    == claim;
        }
        catch (StoreException)
        {
            // The renewal reports the failure, and the peer dials again.
            return null;
        }
    }

    /// <exception cref="GossipException">options-invalid.</exception>
    public static void ThrowIfOwned(TopicName topic)
    {
        if (!topic.IsPublic)
        {
            throw new GossipException(
                "options-invalid",
                $"The owned topic '{topic.Label}' cannot be used with a shared database, because "
                + "its rights would belong to one seat, in which no instance may be running. Use a "
                + "public topic, which only cluster members can reach.");
        }
    }

    /// <summary>Gives a seat back, without waiting long for a database that is unreachable.
    /// </summary>
    public async Task ReleaseAsync(Seat taken)
    {
        using var deadline = new CancellationTokenSource(ReleaseTimeout, _time);
        await Registry.ReleaseAsync(taken, CancellationToken.None)
            .WaitOrAbandonAsync(deadline.Token).ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        EndRenewals();
        await ReleaseAsync(Own).ConfigureAwait(false);
        await Registry.DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>The key is read first, so that a wrong passphrase disturbs no seat.</summary>
    private static async Task<(Seat Taken, P256Signer Signer)?> TryFollowAsync(
        ISeatRegistry registry, SeatChoice choice, Passphrase? passphrase, CancellationToken stop)
    {
        switch (choice)
        {
            case SeatChoice.Take(var seat):
                var key =
                    await ReadKeyAsync(registry, seat, passphrase, stop).ConfigureAwait(false);
                var taken = key is null ? null
                    : await registry.TryTakeAsync(seat, SeatUse.Run, stop).ConfigureAwait(false);
                return taken is null ? null : (taken with { SinceUse = seat.SinceUse }, key!);
            case SeatChoice.Create:
                var signer = P256Signer.Generate();
                var created = await registry
                    .CreateAsync(signer.Self, signer.ToPem(passphrase), stop).ConfigureAwait(false);
                return (created, signer);
            case SeatChoice.Refuse(var seat):
                throw new StoreException(
                    StoreFault.Locked,
                    $"{seat.DescribeOccupant()} runs Gossip 0.5.0, which cannot work together with "
                    + "this release. Stop all instances of 0.5.0 that use this database, or "
                    + "upgrade them to 0.6.0 first.");
            default:
                return null;
        }
    }

    /// <summary>A key from before the passphrase was set stays usable, and unencrypted.</summary>
    private static P256Signer OpenKey(string name, string pem, Passphrase? passphrase) =>
        KeyPem.Read(name, pem, KeyPem.IsEncrypted(pem) ? passphrase : null);

    private static async Task<P256Signer?> ReadKeyAsync(
        ISeatRegistry registry, Seat seat, Passphrase? passphrase, CancellationToken stop)
    {
        var pem = await registry.ReadKeyAsync(seat, stop).ConfigureAwait(false);
        return pem is null ? null : OpenKey($"The key of seat {seat.Id}", pem, passphrase);
    }

    /// <summary>The start of the node reports a database that stays unreachable.</summary>
    private void Renew()
    {
        if (_renewal.IsCompleted)
        {
            _renewal = Registry.RenewAsync(new(Own, "", 0), default).IgnoreFailureAsync();
        }
    }

    /// <summary>Returns a list that is read after this call, and shared with other callers.
    /// </summary>
    private Task<SeatList> LookUpAsync()
    {
        lock (_gate)
        {
            return _nextLookup ??= RefreshSoonAsync().ObserveFailure();
        }
    }

    private async Task<SeatList> RefreshSoonAsync()
    {
        await Task.Delay(LookupInterval, _time)
            .ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (_gate)
        {
            _nextLookup = null;
        }

        return await RefreshAsync(CancellationToken.None).ConfigureAwait(false);
    }
}
