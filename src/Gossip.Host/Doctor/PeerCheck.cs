using Gossip.Actors;
using Gossip.Actors.Keys;
using Gossip.Actors.Protocol;
using Gossip.Actors.Remoting;
using Gossip.Actors.Transport;
using Gossip.Host.Contracts;

namespace Gossip.Host.Doctor;

/// <summary>
/// Greets the node at a bootstrap address as this node would, and compares the member secret, the
/// network name and the clock. It starts no session, so nothing is replicated or penalized.
/// </summary>
internal static class PeerCheck
{
    private const string Name = "bootstrap";

    public static async Task<Finding> RunAsync(
        string address, GossipOptions options, TimeProvider time, CancellationToken stop)
    {
        using var own = MembershipCheck.ListedKey(options);
        using var temporary = P256Signer.Generate();
        var keys = own ?? temporary;
        var isSite = options.Preset == GossipPreset.Site;
        var times = options.Times with { IdleTimeout = options.Times.HandshakeTimeout };
        var transport = BuiltInTransport.Create(options, keys, times, time);
        var self = new LocalGreeting(keys.Self, "", 1)
        {
            Network = options.Network,
            Time = time,
            IsProbe = true,
        };
        var members = new Membership(
            [keys.Self, .. options.Members], MembershipCheck.Secret(options),
            options.TrustsLoopback);
        try
        {
            await using var connection = await transport.DialAsync(address, stop);
            var greeting = await Greeting.ExchangeAsync(
                connection, self, members, readsFirst: true, isAccepted: false, stop);
            return isSite && greeting.Problem?.Kind != PeerProblemKind.WrongNetwork
                ? JudgeAsSite(address, connection.Peer, greeting, options)
                : Judge(address, greeting, options);
        }
        catch (TransportException e) when (e.Problem is not null && isSite && own is not null)
        {
            return new(Name, FindingLevel.Failure,
                $"{address} does not admit this site. On the hub, run: gossip fleet add NAME "
                + own.Self);
        }
        catch (TransportException e) when (e.Problem is not null)
        {
            // The peer may list this node's key, which could not be used here.
            return MembershipCheck.IsAdmittedByKey(options) && own is null
                ? new(Name, FindingLevel.Warning,
                    $"{e.Message} This check used a temporary key, because it cannot read the "
                    + "node key.")
                : new(Name, FindingLevel.Failure, e.Message);
        }
        catch (TransportException e)
        {
            return new(Name, FindingLevel.Warning, e.Message);
        }
    }

    /// <summary>A site's peers are its own other nodes, which are members, and the hub.</summary>
    private static Finding JudgeAsSite(
        string address, Did peer, Greeting greeting, GossipOptions options) =>
        (greeting.IsMember, IsHub: options.JoinOffersFrom.Contains(peer)) switch
        {
            (IsMember: false, IsHub: false) => new(Name, FindingLevel.Failure,
                $"{address} has the key {peer}, which is not in join-offers-from."),
            (IsMember: true, IsHub: true) => new(Name, FindingLevel.Failure,
                $"This site is in one cluster with the hub at {address}. A site must not have the "
                + "hub's member secret."),
            _ when ClockOffsets.Warning(address, greeting.ClockOffset) is { } warning =>
                new(Name, FindingLevel.Warning, warning),
            _ => new(Name, FindingLevel.Ok, $"{address} is reachable, and admits this site."),
        };

    private static Finding Judge(string address, Greeting greeting, GossipOptions options) =>
        greeting switch
        {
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
            { IsMember: true } =>
                new(Name, FindingLevel.Ok, $"{address} is reachable, and is a cluster member."),
            _ => new(Name, FindingLevel.Ok, $"{address} is reachable."),
        };
}
