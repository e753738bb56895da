using Google.Protobuf;
using Gossip.Actors.Runtime;
using ActorSnapshot = Gossip.Actors.Wire.Proto.ActorSnapshot;

namespace Gossip.Tests.Releases;

/// <summary>The snapshots of topic actors have a format version.</summary>
public sealed class SnapshotFormatTests : IDisposable
{
    /// <summary>This actor could be replayed, which would overwrite its snapshot.</summary>
    private const string OfCareful = "WHERE persistence_id LIKE 'news/careful/%'";

    private static readonly string[] Actors =
        ReleaseComparison.LinesOf(ReleaseFixture.ReportOf("50a6274/sqlite"), "actor ");

    private readonly ReleaseFixture _fixture = new("50a6274/sqlite");

    public void Dispose() => _fixture.Dispose();

    [Fact]
    public async Task A_snapshot_without_a_version_is_read_and_the_next_one_has_version_1()
    {
        Assert.Equal(0u, ReadSnapshot().Version);

        await using (var release = await _fixture.StartAsync())
        {
            await release.AttachActorsAsync();
            await ReleaseComparison.ActorsEqualAsync(Actors, release);
        }

        Assert.Equal(1u, ReadSnapshot().Version);
    }

    [Fact]
    public async Task A_snapshot_of_a_newer_version_parks_its_actor_and_is_not_overwritten()
    {
        var newer = ReadSnapshot();
        newer.Version = SnapshotFormat.Version + 1;
        _fixture.Query(
            ActorPersistence.FileName,
            $"UPDATE snapshot SET snapshot = x'{Convert.ToHexString(newer.ToByteArray())}' "
            + OfCareful);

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

    private ActorSnapshot ReadSnapshot() => ActorSnapshot.Parser.ParseFrom((byte[])_fixture.Query(
        ActorPersistence.FileName,
        $"SELECT snapshot FROM snapshot {OfCareful} ORDER BY sequence_number DESC")!);
}
