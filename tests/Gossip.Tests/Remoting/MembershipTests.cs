using System.Security.Cryptography;
using Gossip.Actors;
using Gossip.Actors.Remoting;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Remoting;

/// <summary>Members are those who are listed, or prove the secret; on loopback everybody.</summary>
[Row("D9")]
public sealed class MembershipTests
{
    private const string Here = "127.0.0.1:1";

    private static readonly Membership.Party Self = new(Some.Author(1), [1]);
    private static readonly Membership.Party Peer = new(Some.Author(2), [2]);
    private static readonly Membership.Party Other = new(Some.Author(3), [3]);

    [Theory]
    [InlineData("127.0.0.1:0", true)]
    [InlineData("127.8.0.1:0", true)]
    [InlineData("[::1]:0", true)]
    [InlineData("localhost:0", true)]
    [InlineData("0.0.0.0:0", false)]
    [InlineData("[::]:0", false)]
    [InlineData("node.example:0", false)]
    [InlineData(null, false)]
    public void Everybody_is_one_only_where_the_node_listens_on_loopback(string? listen, bool all)
    {
        var members = Membership.Of(new GossipOptions { Listen = listen });
        Assert.Equal(all, members.Includes(Peer, Self, Here, []));
    }

    [Fact]
    public void A_node_elsewhere_that_is_dialled_from_loopback_is_none()
    {
        var members = Membership.Of(new GossipOptions { Listen = Here });
        Assert.True(members.Includes(Peer, Self, "localhost:1", []));
        Assert.False(members.Includes(Peer, Self, "node.example:1", []));
        Assert.False(members.Includes(Peer, Self, "192.0.2.7:1", []));
    }

    [Fact]
    public void Once_keys_are_listed_nobody_else_is_one_on_loopback_neither()
    {
        var members = Membership.Of(new GossipOptions { Members = [Peer.Did] });
        Assert.True(members.Includes(Peer, Self, Here, []));
        Assert.False(members.Includes(Other, Self, Here, []));
    }

    [Fact]
    public void A_proof_holds_for_one_connection_in_one_direction()
    {
        var secret = RandomNumberGenerator.GetBytes(32);
        var members = new Membership([], secret, isOpen: false);
        var proof = new Membership([], secret, isOpen: false).Prove(Peer, Self);

        Assert.True(members.Includes(Peer, Self, Here, proof));
        Assert.False(members.Includes(Other, Self, Here, proof));
        Assert.False(members.Includes(Peer with { Nonce = [9] }, Self, Here, proof));
        Assert.False(members.Includes(Peer, Self with { Nonce = [9] }, Here, proof));
        Assert.False(members.Includes(Self, Peer, Here, proof));
        Assert.False(members.Includes(Peer, Self, Here, []));
        Assert.False(new Membership([], [.. secret[1..], 0], isOpen: false)
            .Includes(Peer, Self, Here, proof));
    }

    [Fact]
    public void Without_a_secret_an_empty_proof_proves_nothing() => Assert.False(
        new Membership([], null, isOpen: false).Includes(Peer, Self, Here, []));

    [Theory]
    [InlineData("c2hvcnQ=")]
    [InlineData("no base64!")]
    [InlineData("")]
    public void A_secret_that_could_be_guessed_or_read_wrongly_is_refused(string text)
    {
        var folder = Directory.CreateTempSubdirectory("gossip-");
        try
        {
            var path = Path.Combine(folder.FullName, "secret");
            Gossip.Actors.Storage.PrivateFile.Write(path, text, replaces: true);
            var refusal = Assert.Throws<GossipException>(() => MemberSecret.Read(path));
            Assert.Equal("member-secret", refusal.Code);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
