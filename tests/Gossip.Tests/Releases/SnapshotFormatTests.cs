using System.Text;
using Google.Protobuf;
using Gossip.Actors;
using Gossip.Actors.Features.TopicActors;
using ActorSnapshot = Gossip.Actors.Protocol.Wire.Proto.ActorSnapshot;

namespace Gossip.Tests.Releases;

/// <summary>The snapshots of topic actors have a format version.</summary>
[Slow]
public sealed class SnapshotFormatTests : IDisposable
{
    /// <summary>This actor could be replayed, which would overwrite its snapshot.</summary>
    private const string OfCareful = "WHERE persistence_id LIKE 'news/careful/%'";

    /// <summary>Retention has removed entries that this actor would need for a replay.</summary>
    private const string OfSum = "WHERE persistence_id LIKE 'numbers/sum/%'";

    private static readonly string[] Actors =
        ReleaseComparison.LinesOf(ReleaseFixture.ReportOf("50a6274/sqlite"), "actor ");

    private readonly ReleaseFixture _fixture = new("50a6274/sqlite");

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public async Task A_snapshot_without_a_version_is_read_and_the_next_one_has_version_2()
    {
        Assert.Equal(0u, ReadSnapshot().Version);

        await using (var release = await _fixture.StartAsync())
        {
            await release.AttachActorsAsync();
            await ReleaseComparison.ActorsEqualAsync(Actors, release);
        }

        Assert.Equal(2u, ReadSnapshot().Version);
        Assert.Contains("state.Payloads", ReadSnapshot().Shape.Keys);
    }

    /// <summary>The snapshots get another member name, as if the class had changed since.</summary>
    [Fact]
    public async Task A_snapshot_of_another_shape_is_replaced_by_a_replay_or_parks_its_actor()
    {
        var careful = ReadSnapshot();
        careful.Shape[typeof(Tally).FullName!] = "(Count: System.Int32)";
        WriteSnapshot(careful, OfCareful);
        var sum = ReadSnapshot(OfSum);
        sum.State = ByteString.CopyFrom(
            sum.State.ToString(Encoding.Latin1)
                .Replace("<Bonus>", "<Added>", StringComparison.Ordinal),
            Encoding.Latin1);
        WriteSnapshot(sum, OfSum);

        await using (var release = await _fixture.StartAsync())
        {
            await release.AttachActorsAsync();

            Assert.Contains(
                "Tally was (Added, Bytes, Payloads) and is now (Bonus, Bytes, Payloads)",
                await ReleaseFixture.ParkedAsync(release, "sum"));
            Assert.Null(release.StateOf("sum"));
            await Nodes.Cluster.UntilAsync(
                () => Task.FromResult(
                    release.StatusOf("careful") is { State: TopicActorState.Running, Lag: 0 }),
                () => $"{release.StatusOf("careful")}");
        }

        Assert.Equal(sum, ReadSnapshot(OfSum));
        Assert.Contains("state.Payloads", ReadSnapshot().Shape.Keys);
    }

    [Fact]
    public async Task A_snapshot_of_a_newer_version_parks_its_actor_and_is_not_overwritten()
    {
        var newer = ReadSnapshot();
        newer.Version = SnapshotFormat.Version + 1;
        WriteSnapshot(newer, OfCareful);

        await using (var release = await _fixture.StartAsync())
        {
            await release.AttachActorsAsync();

            Assert.Contains(
                $"Its snapshot has format version {newer.Version}",
                await ReleaseFixture.ParkedAsync(release, "careful"),
                StringComparison.Ordinal);
            Assert.Null(release.StateOf("careful"));
        }

        Assert.Equal(newer, ReadSnapshot());
    }

    private ActorSnapshot ReadSnapshot(string of = OfCareful) =>
        ActorSnapshot.Parser.ParseFrom((byte[])_fixture.Query(
            ActorPersistence.FileName,
            $"SELECT snapshot FROM snapshot {of} ORDER BY sequence_number DESC")!);

    private void WriteSnapshot(ActorSnapshot snapshot, string of) => _fixture.Query(
        ActorPersistence.FileName,
        $"UPDATE snapshot SET snapshot = x'{Convert.ToHexString(snapshot.ToByteArray())}' {of}");
}
