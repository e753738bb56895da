using System.Security.Cryptography;
using Gossip.Actors;
using Gossip.Actors.Network.Remoting;
using Gossip.Actors.Protocol.Peers;
using Gossip.Tests.Protocol;

namespace Gossip.Tests.Remoting;

/// <summary>The proof of the member secret, and where loopback replaces it.</summary>
[Row("D9")]
public sealed class MembershipTests
{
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
    public void Loopback_counts_only_where_the_node_listens_there(string listen, bool counts) =>
        Assert.Equal(counts, Membership.Of(new() { Listen = listen }).Rules.TrustsLoopback);

    [Fact]
    public void A_proof_holds_for_one_connection_in_one_direction()
    {
        var secret = RandomNumberGenerator.GetBytes(32);
        var members = new Membership([], secret, isOpen: false);
        var proof = new Membership([], secret, isOpen: false).Prove(Peer, Self);

        SecretProof[] wrong =
        [
            members.Verify(Other, Self, proof),
            members.Verify(Peer with { Nonce = [9] }, Self, proof),
            members.Verify(Peer, Self with { Nonce = [9] }, proof),
            members.Verify(Self, Peer, proof),
            new Membership([], [.. secret[1..], 0], isOpen: false).Verify(Peer, Self, proof),
            new Membership([], null, isOpen: false).Verify(Peer, Self, proof),
        ];

        Assert.Equal(SecretProof.Valid, members.Verify(Peer, Self, proof));
        Assert.Equal(SecretProof.None, members.Verify(Peer, Self, []));
        Assert.All(wrong, result => Assert.Equal(SecretProof.Wrong, result));
    }

    [Fact]
    public void Without_a_secret_an_empty_proof_proves_nothing() => Assert.Equal(
        SecretProof.None, new Membership([], null, isOpen: false).Verify(Peer, Self, []));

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
