using Gossip.Actors;
using Gossip.Actors.Features.SharedDatabase.Seats;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Peers;
using Gossip.Actors.Transport;
using Gossip.AspNetCore.Contracts;

namespace Gossip.AspNetCore.Api;

/// <summary>
/// Greets the node at a bootstrap address as this node would, and compares the member secret, the
/// network name and the clock. It starts no session, so nothing is replicated or penalized.
/// </summary>
internal sealed class BootstrapCheck(
    GossipOptions options, ITransport transport, Did self, TimeProvider time) : IGuestList
{
    private const string Name = "bootstrap";

    /// <summary>Whether the transport has another key than the node.</summary>
    public bool HasTemporaryKey { get; init; }

    /// <summary>Null unless the node uses a shared database.</summary>
    public ISeatAdmission? Seats { get; init; }

    private bool IsSite => options.Preset == GossipPreset.Site;

    /// <summary>Whether the node is set up like a site, with or without the preset.</summary>
    private bool IsGuest => options is { IsSite: true, HasGuests: true };

    public static bool IsAdmittedByKey(GossipOptions options) =>
        options.Members.Count > 0 || options.Preset == GossipPreset.Site;

    public bool Invites(Did peer) => IsGuest && options.IsHubOfSite(peer);

    public async Task<Finding> RunAsync(string address, CancellationToken stop)
    {
        try
        {
            await using var connection = await transport.DialAsync(address, stop);
            var greeting = await GreetAsync(connection, stop);
            var isAtHub = IsGuest && !greeting.IsMember && options.IsHubOfSite(connection.Peer);
            return (IsSite || isAtHub) && greeting.Problem?.Kind != PeerProblemKind.WrongNetwork
                ? JudgeAsSite(address, connection.Peer, greeting)
                : Judge(address, greeting);
        }
        catch (TransportException e) when (e.IsOwnInstance && Seats?.Claim is null)
        {
            // It refuses a check that has no seat.
            return new(Name, FindingLevel.Ok, $"{address} is reachable, and uses this database.");
        }
        catch (TransportException e) when (e.Problem is { Kind: PeerProblemKind.HubSecret } shared)
        {
            return new(Name, FindingLevel.Failure, $"{address} {shared.Advice}");
        }
        catch (TransportException e)
        {
            return e.Problem is null
                ? new(Name, FindingLevel.Warning, e.Message)
                : JudgeRefusal(address, e.Message);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return new(Name, FindingLevel.Warning,
                $"{address} accepted the connection, but did not greet within "
                + "times.handshake-timeout.");
        }
    }

    private async Task<Greeting> GreetAsync(IConnection connection, CancellationToken stop)
    {
        var own = new LocalGreeting(self, "", 1)
        {
            Network = options.Network,
            Time = time,
            Guests = this,
        };
        var members = new Membership(
            [self, .. options.Members], MembershipCheck.Secret(options), options.TrustsLoopback)
        {
            ExpectsGuests = IsGuest,
            Hubs = options.HubsOfSite,
            Database = SeatHandshake.Of(Seats),
        };
        using var late = new CancellationTokenSource(options.Times.HandshakeTimeout, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop, late.Token);
        return await Greeting.ExchangeAsync(
            connection, own, members, isAccepted: false, deadline.Token);
    }

    /// <summary>The usual advice is to copy the peer's secret, which a site must never do.
    /// </summary>
    private Finding JudgeRefusal(string address, string advice) =>
        HasTemporaryKey && IsAdmittedByKey(options)
            ? new(Name, FindingLevel.Warning,
                $"{(IsSite ? $"{address} admits only the sites that were added there." : advice)} "
                + "This check used a temporary key, because it cannot read the node key.")
            : new(Name, FindingLevel.Failure, IsSite
                ? $"{address} does not admit this site. On the hub, run: gossip fleet add NAME "
                    + self
                : advice);

    /// <summary>A site's peers are its own other nodes, which are members, and the hub.</summary>
    private Finding JudgeAsSite(string address, Did peer, Greeting greeting) =>
        (greeting.IsMember, IsHub: options.JoinOffersFrom.Contains(peer)) switch
        {
            (IsMember: false, IsHub: false) => new(Name, FindingLevel.Failure,
                $"{address} has the key {peer}, which is not in join-offers-from."),
            _ when ClockOffsets.Warning(address, greeting.ClockOffset) is { } warning =>
                new(Name, FindingLevel.Warning, warning),
            _ => new(Name, FindingLevel.Ok, $"{address} is reachable, and admits this site."),
        };

    private Finding Judge(string address, Greeting greeting) =>
        greeting switch
        {
            { IsMember: false, ExpectsGuests: true } when options.AdmitsGuests
                && options.Preset != GossipPreset.Hub
                && greeting.Problem?.Kind != PeerProblemKind.WrongNetwork =>
                new(Name, FindingLevel.Ok, $"{address} admits this node as a guest."),

            // The user who runs this check need not be the one who runs the node.
            { Problem: { Kind: PeerProblemKind.OtherUser } problem } =>
                new(Name, FindingLevel.Warning, $"{address} {problem.Advice}"),
            { Problem: { } problem } => new(
                Name,
                problem.IsFault || options.MembersOnly
                    ? FindingLevel.Failure
                    : FindingLevel.Warning,
                $"{address} {problem.Advice}"),
            { IsMember: false } when options.MembersOnly => new(Name, FindingLevel.Failure,
                $"{address} is not listed in members, so this node refuses it."),
            _ when ClockOffsets.Warning(address, greeting.ClockOffset) is { } warning =>
                new(Name, FindingLevel.Warning, warning),
            { Place.Service: { } service } => new(Name, FindingLevel.Ok,
                $"{address} is reachable, and is a cluster member: '{service.Application}' in "
                + "another database."),
            { IsMember: true } when !options.TrustsLoopback =>
                new(Name, FindingLevel.Ok, $"{address} is reachable, and is a cluster member."),
            _ => new(Name, FindingLevel.Ok, $"{address} is reachable."),
        };
}
