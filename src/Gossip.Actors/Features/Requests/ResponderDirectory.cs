namespace Gossip.Actors.Features.Requests;

/// <summary>
/// The responders that a caller knows in one topic. A responder gets requests only while it answers
/// probes, and only calls cause probes, so an idle topic has no traffic. Thread-safe.
/// </summary>
/// <param name="isConnected">Whether this node has a connection with another one.</param>
/// <param name="isOnStandby">Whether a responder is only for requests that find no other.</param>
internal sealed class ResponderDirectory(
    Func<Did, bool> isConnected, Func<ResponderId, bool> isOnStandby)
{
    /// <summary>A paused responder gets requests for at most this long.</summary>
    public static readonly TimeSpan OfferLifetime = TimeSpan.FromSeconds(3);

    /// <summary>The time between probes while a call has no responder.</summary>
    public static readonly TimeSpan SearchInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>How long after the first offer of a search the other offers may still come.
    /// </summary>
    public static readonly TimeSpan OffersWait = 4 * SearchInterval;

    private static readonly TimeSpan RefreshInterval = OfferLifetime / 3;

    /// <summary>Far more than a cluster has instances. It bounds what a faulty peer can cause.
    /// </summary>
    private const int RespondersMax = 1024;

    /// <summary>Kinds that are out of use are removed when there are more than this.</summary>
    private const int KindsKept = 1024;

    private readonly Lock _gate = new();
    private readonly Dictionary<RequestKind, Route> _routes = [];
    private int _routesMax = KindsKept;

    /// <summary>
    /// Chooses the responder with the fewest open requests of this caller. If the result has one,
    /// call <see cref="Release"/> when its request has ended.
    /// </summary>
    /// <param name="kind">The kind of request.</param>
    /// <param name="began">When the search began. Offers do not expire during a search.</param>
    /// <param name="now">The present time.</param>
    /// <param name="mayWait">Whether the call can wait for further offers.</param>
    public Choice Choose(RequestKind kind, TimeSpan began, TimeSpan now, bool mayWait = false)
    {
        lock (_gate)
        {
            var route = FindOrAdd(kind, now);
            route.Responders.RemoveAll(HasDisconnected);
            var offers = route.Responders.Where(k => !isOnStandby(k.Id) && k.HasOfferAt(began));

            // Otherwise all calls of a search would queue at the responder that answers first.
            var awaitsOffers = mayWait && now - route.SearchedAt < OffersWait
                && offers.Any() && offers.All(known => known.IsFull);
            var chosen = awaitsOffers ? null : Reserve(offers, began, now);
            route.SearchedAt = chosen is null && !awaitsOffers ? now : route.SearchedAt;
            route.InUseSince = now - route.UsedAt < OfferLifetime ? route.InUseSince : began;
            route.UsedAt = now;

            var interval = chosen is null ? SearchInterval : RefreshInterval;
            var needsProbe = route.ProbedAt is not { } last || now - last >= interval;
            route.ProbedAt = needsProbe ? now : route.ProbedAt;
            return new(chosen, chosen?.Offer ?? default, needsProbe, route.ExpectsOffer(began))
            {
                AwaitsOffers = awaitsOffers,
            };
        }
    }

    /// <summary>Chooses a responder on standby, after <see cref="Choose"/> has found no other.
    /// </summary>
    /// <param name="kind">The kind of request.</param>
    /// <param name="began">When the search began.</param>
    /// <param name="now">The present time.</param>
    /// <param name="patience">
    /// How long the others get to answer probes. The probes of earlier calls count, so that only
    /// the first of a series of calls waits.
    /// </param>
    public Choice? ChooseLastResort(
        RequestKind kind, TimeSpan began, TimeSpan now, TimeSpan patience)
    {
        lock (_gate)
        {
            var route = FindOrAdd(kind, now);
            var hasWaited = now - began >= patience
                || (now - route.InUseSince >= patience && !route.ExpectsOffer(began));
            return hasWaited && Reserve(route.Responders, began, now) is { } chosen
                ? new(chosen, chosen.Offer, false, false) { IsLastResort = true }
                : null;
        }
    }

    public void Release(Responder responder)
    {
        lock (_gate)
        {
            responder.OpenRequests--;
        }
    }

    /// <summary>
    /// Ends the wait for further offers, because a responder answers faster than they come.
    /// </summary>
    /// <returns>Whether calls may be waiting for them.</returns>
    public bool EndSearch(RequestKind kind)
    {
        lock (_gate)
        {
            var route = _routes.GetValueOrDefault(kind);
            var wasSearching = route?.SearchedAt is not null;
            route?.SearchedAt = null;
            return wasSearching;
        }
    }

    public void AddOffer(
        RequestKind kind, ResponderId id, TimeSpan probedAt, ClockOffer offer,
        IDirectRoute? via = null, int capacity = int.MaxValue)
    {
        lock (_gate)
        {
            if (!_routes.TryGetValue(kind, out var route))
            {
                return;
            }

            var responder = route.Responders.Find(known => known.Id == id);
            if (responder is null)
            {
                // A process that was killed has not said that its responders are gone.
                route.Responders.RemoveAll(known => known.Node == id.Node
                    && known.ProbedAt < probedAt - OfferLifetime);
                if (route.Responders.Count == RespondersMax)
                {
                    return;
                }

                responder = new(id) { IsNeighbor = via is not null || isConnected(id.Node) };
                route.Responders.Add(responder);
            }
            else if (via != responder.Via && probedAt <= responder.ProbedAt
                && (probedAt < responder.ProbedAt || responder.Via is { IsConnected: true }))
            {
                // Of the offers on two ways, the newer one counts, and otherwise the direct one.
                return;
            }

            (responder.ProbedAt, responder.Offer, responder.Via) = (probedAt, offer, via);
            responder.Capacity = capacity;
            responder.SilentSince = null;
        }
    }

    /// <summary>Removes a responder that has answered a probe with no, and keeps its reason.
    /// </summary>
    public void AddPass(RequestKind kind, ResponderId id, string? obstacle, TimeSpan now)
    {
        lock (_gate)
        {
            var route = _routes.GetValueOrDefault(kind);
            route?.Remove(id);
            if (obstacle is not null)
            {
                route?.LastPass = (id, obstacle, now);
            }
        }
    }

    /// <summary>The <see cref="Obstacle"/> that a responder has named recently, or null.</summary>
    public string? FindObstacle(RequestKind kind, TimeSpan now)
    {
        lock (_gate)
        {
            var pass = _routes.GetValueOrDefault(kind)?.LastPass;
            return now - pass?.At < OfferLifetime ? pass?.Obstacle : null;
        }
    }

    /// <summary>Gives a responder no more requests until it has answered another probe.</summary>
    public void Suspend(RequestKind kind, Responder responder)
    {
        lock (_gate)
        {
            responder.ProbedAt = TimeSpan.MinValue;
            _routes.GetValueOrDefault(kind)?.ProbedAt = null;
        }
    }

    public void Remove(RequestKind kind, ResponderId id)
    {
        lock (_gate)
        {
            _routes.GetValueOrDefault(kind)?.Remove(id);
        }
    }

    public void Remove(ResponderId id)
    {
        lock (_gate)
        {
            foreach (var route in _routes.Values)
            {
                route.Remove(id);
            }
        }
    }

    /// <summary>
    /// Stops waiting for the responders that have ignored a whole search. A short search proves
    /// nothing, so the silence must also have lasted as long as an offer does.
    /// </summary>
    /// <returns>Whether a responder remains that may only be slow.</returns>
    public bool RemoveSilent(RequestKind kind, TimeSpan began, TimeSpan now)
    {
        lock (_gate)
        {
            var route = FindOrAdd(kind, now);
            foreach (var silent in route.Responders.Where(known => !known.HasOfferAt(began)))
            {
                silent.SilentSince ??= began;
            }

            route.Responders.RemoveAll(known => now - known.SilentSince >= OfferLifetime);
            return route.Responders.Count > 0;
        }
    }

    private static Responder? Reserve(
        IEnumerable<Responder> candidates, TimeSpan began, TimeSpan now)
    {
        var chosen = candidates.Where(known => known.HasOfferAt(began))
            .MinBy(known => (known.IsFull, known.OpenRequests, known.ChosenAt));
        chosen?.OpenRequests += 1;
        chosen?.ChosenAt = now;
        return chosen;
    }

    private bool HasDisconnected(Responder known) =>
        known.Via is { } via ? !via.IsConnected : known.IsNeighbor && !isConnected(known.Node);

    private Route FindOrAdd(RequestKind kind, TimeSpan now)
    {
        if (_routes.TryGetValue(kind, out var route))
        {
            return route;
        }

        if (_routes.Count >= _routesMax)
        {
            var unused = _routes.Where(pair => !(now - pair.Value.ProbedAt < OfferLifetime));
            unused.ToList().ForEach(pair => _routes.Remove(pair.Key));
            _routesMax = Math.Max(KindsKept, 2 * _routes.Count);
        }

        return _routes[kind] = new();
    }

    /// <summary>The result of <see cref="Choose"/>.</summary>
    /// <param name="Responder">Null if none has answered a recent probe.</param>
    /// <param name="Offer">Its latest offer.</param>
    /// <param name="NeedsProbe">Whether the caller must send a probe now.</param>
    /// <param name="ExpectsOffer">
    /// Whether a responder that has answered before is still connected, and may only be slow.
    /// </param>
    public readonly record struct Choice(
        Responder? Responder, ClockOffer Offer, bool NeedsProbe, bool ExpectsOffer)
    {
        /// <inheritdoc cref="Responder.Via"/>
        public IDirectRoute? Via { get; } = Responder?.Via;

        /// <summary>Whether the responder may start the request even on standby.</summary>
        public bool IsLastResort { get; init; }

        /// <summary>Whether the responders that have answered a search so far are full.</summary>
        public bool AwaitsOffers { get; init; }
    }

    /// <summary>A responder as a caller knows it. Only the directory changes it.</summary>
    public sealed class Responder(ResponderId id)
    {
        public ResponderId Id => id;

        public Did Node => id.Node;

        /// <summary>False if its messages are relayed, so that its loss cannot be seen.</summary>
        public bool IsNeighbor { get; init; }

        /// <summary>When the last probe that it has answered was sent.</summary>
        public TimeSpan ProbedAt { get; set; }

        public ClockOffer Offer { get; set; }

        /// <summary>The route on which its offer came; null for the memory topic.</summary>
        public IDirectRoute? Via { get; set; }

        /// <summary>When the first search began that it has ignored since its offer.</summary>
        public TimeSpan? SilentSince { get; set; }

        public int OpenRequests { get; set; }

        /// <summary>How many requests it runs at once.</summary>
        public int Capacity { get; set; }

        /// <summary>Whether another request would wait behind those of this caller.</summary>
        public bool IsFull => OpenRequests >= Capacity;

        public TimeSpan ChosenAt { get; set; }

        /// <summary>Whether it has said that it takes no more requests of this kind.</summary>
        public bool IsRemoved
        {
            get => Volatile.Read(ref field);
            set => Volatile.Write(ref field, value);
        }

        public bool HasOfferAt(TimeSpan time) => ProbedAt >= time - OfferLifetime;
    }

    private sealed class Route
    {
        public List<Responder> Responders { get; } = [];

        /// <summary>Null if the next call should send a probe.</summary>
        public TimeSpan? ProbedAt { get; set; }

        public TimeSpan? UsedAt { get; set; }

        /// <summary>When a call last found no offer; null once a request has ended.</summary>
        public TimeSpan? SearchedAt { get; set; }

        /// <summary>Since when calls have caused probes without a pause.</summary>
        public TimeSpan? InUseSince { get; set; }

        public (ResponderId Sender, string Obstacle, TimeSpan At)? LastPass { get; set; }

        public bool ExpectsOffer(TimeSpan began) =>
            Responders.Exists(known => known.IsNeighbor && !known.HasOfferAt(began));

        public void Remove(ResponderId id)
        {
            LastPass = LastPass?.Sender == id ? null : LastPass;
            if (Responders.Find(known => known.Id == id) is { } responder)
            {
                Responders.Remove(responder);
                responder.IsRemoved = true;
                ProbedAt = null;
            }
        }
    }
}

/// <summary>Includes the signing key, so that no node can speak for another's responder.</summary>
internal readonly record struct ResponderId(Did Node, ulong Number);
