using System.Text.RegularExpressions;
using Gossip.Tests;

namespace Gossip.Adversary.Tests;

/// <summary>
/// Can bytes that were hashed or signed for one purpose be passed off as another? Each purpose has
/// a tag of its own, and what has none is listed here with the reason.
/// </summary>
[Trait("Row", "D4")]
[Slow]
public sealed partial class DomainTagTests
{
    /// <summary>Files that hash without a tag, how often, and why that is no way in.</summary>
    private static readonly Dictionary<string, (int Times, string Why)> Untagged = new()
    {
        ["Protocol/Identity/Hash.cs"] = (2, "the two functions that all others call"),
        ["Protocol/GossipMessage.cs"] = (1, "a link's name of a topic, over two fresh nonces; "
            + "compared on one link only, never signed, never stored"),
        ["Protocol/Replication/LogWriter.cs"] = (
            1, "the payloads' hash: a field of a header, whose id is tagged"),
        ["Protocol/Deletion/Erasures/PartlyErased.cs"] = (
            1, "of one message: a part of the hash of the kept messages, which is tagged"),
        ["Protocol/Access/TopicCreation.cs"] = (1, "as in LogWriter.cs"),
        ["Protocol/Access/KeyRotationWriter.cs"] = (
            1, "as in LogWriter.cs: of an end, which has none"),
        ["Network/Remoting/RemoteAddress.cs"] = (
            1, "a key's label in its address: only ever made from a "
            + "key that the connection proved, never signed"),
        ["src/Gossip.Host/Server/Access/AccessToken.cs"] = (1,
            "of a secret token of the HTTP API, compared "
            + "with a local file only, never signed"),
        ["Protocol/AntiEntropy/Sets/Merkle/MerkleTree.cs"] = (
            1, "a byte tells leaves from inner nodes; "
            + "compared in one exchange with one peer, never signed, never stored"),
        ["Storage/CopyGuard.cs"] = (1, "shortens the place of a database, and is never signed"),
        ["Storage/Sql/SqlRowMapper.cs"] = (1, "as in LogWriter.cs"),
        ["src/Gossip.TestKit/Contracts/TestLog.cs"] = (1, "as in LogWriter.cs"),
        ["Protocol/Wire/HashMask.cs"] = (1, "as in LogWriter.cs"),
        ["Protocol/Wire/ShortEntry.cs"] = (1, "as in LogWriter.cs"),
        ["Network/Transport/WebSocketUpgrade.cs"] = (
            1, "the answer that RFC 6455 asks for, never signed"),
        ["Api/Maintenance/GossipBackup.cs"] = (
            2, "of a backup's files and its FORMAT, as sha256sum reads them, never signed"),
        ["src/Gossip.Host/Node/StartupProfile.cs"] = (1, "a local file's checksum, never signed"),
        ["src/Gossip.EntityFrameworkCore/Saving/OutboxWriter.cs"] = (
            1, "groups the rows of a key in the application's table, and is never signed"),
        ["src/Gossip.EntityFrameworkCore/Relay/TopicLease.cs"] = (
            1, "names the row of a topic in the application's table, and is never signed"),
        ["src/Gossip.Mqtt/Access/ClientTrust.cs"] = (
            1, "identifies a certificate authority in memory, and is never signed"),
        ["src/Gossip.Mqtt/Access/PasswordHash.cs"] = (
            2, "Mosquitto's format, and a digest that stays in memory; neither is signed"),
        ["Api/Packages/Files/WatchedFiles.cs"] = (
            2, "notices that a local file has changed, and is never signed"),
        ["src/Gossip.Mqtt/Delivery/SharedGroup.cs"] = (
            1, "shortens a filter to the name of a group, and is never signed by itself"),
        ["src/Gossip.Mqtt/Sessions/OfflineQueue.cs"] = (
            1, "shortens the filters of a session for a comparison, and is never signed by itself"),
        ["src/Gossip.Mqtt/Upkeep/WillPublisher.cs"] = (
            1, "shortens a client's name for a message id, and is never signed by itself"),
        ["Features/Entities/Running/EntityRegion.Commands.cs"] = (
            1, "of a state, for people who compare two nodes, never signed"),
        ["Protocol/Logs/Entries/EntryValidator.cs"] = (
            2, "as in LogWriter.cs; and of an end, which has none"),
    };

    private static IEnumerable<string> Sources => SourceTree.CSharp
        .Where(f => f.StartsWith("src/", StringComparison.Ordinal));

    [Fact]
    public void Each_tag_is_used_once_and_none_begins_another()
    {
        var tags = Sources.SelectMany(f => Tag().Matches(Code(f)))
            .Select(m => m.Groups[1].Value)
            .ToArray();
        Assert.True(tags.Length >= 7, string.Join(", ", tags));
        Assert.Equal(tags.Distinct(), tags);
        Assert.All(tags, tag => Assert.DoesNotContain(
            tags, other => other != tag && other.StartsWith(tag, StringComparison.Ordinal)));
    }

    [Fact]
    public void Whatever_hashes_has_a_tag_or_a_reason()
    {
        foreach (var file in Sources)
        {
            var text = Code(file);
            var name = file.Replace("src/Gossip.Actors/", "", StringComparison.Ordinal);
            var untagged = Hashing().Count(text) - Tag().Count(text);
            if (name == "Protocol/Identity/Hash.cs")
            {
                // Its two tags stand beside the functions that take them.
                untagged = Raw().Count(text);
            }

            Assert.True(
                untagged <= Untagged.GetValueOrDefault(name).Times,
                $"{file} hashes {untagged} times without a domain tag");
        }

        Assert.All(Untagged.Values, reason => Assert.NotEmpty(reason.Why));
    }

    /// <summary>One place makes what is signed, and one signs it.</summary>
    [Fact]
    public void Only_the_key_signs_and_only_a_tagged_digest()
    {
        var signing = Sources.Where(f => Signing().IsMatch(SourceTree.Read(f)));
        Assert.Equal(["src/Gossip.Actors/Storage/Keys/P256Signer.cs"], signing);
        var text = SourceTree.Read("src/Gossip.Actors/Storage/Keys/P256Signer.cs");
        Assert.Equal(1, Signing().Count(text));
        Assert.Contains("_key.SignHash(digest,", text);
        Assert.Contains("var digest = Digest(id);", text);
        Assert.Contains("Hash.Of(\"gossip/signature/1\", bytes)", text);
    }

    /// <summary>Without comments: they may name a tag again.</summary>
    private static string Code(string file) => string.Join('\n', SourceTree.Read(file).Split('\n')
        .Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal)));

    [GeneratedRegex("\"(gossip/[a-z-]+/[0-9]+)\"")]
    private static partial Regex Tag();

    [GeneratedRegex(
        @"Hash\.Of(Bytes)?\(|IncrementalHash\.Create|(SHA|MD)\d+\.HashData|HMAC\w+|HKDF")]
    private static partial Regex Hashing();

    [GeneratedRegex(@"IncrementalHash\.Create|SHA256\.HashData")]
    private static partial Regex Raw();

    [GeneratedRegex(@"\.Sign(Hash|Data)\(")]
    private static partial Regex Signing();
}
