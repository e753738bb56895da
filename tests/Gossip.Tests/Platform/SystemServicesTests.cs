using Gossip.Actors.Api.Packages;
using Gossip.Actors.Platform;

namespace Gossip.Tests.Platform;

[Row("G41")]
public sealed class SystemServicesTests
{
    [Fact]
    public void The_real_services_take_their_bytes_from_the_cryptographic_generator() =>
        Assert.Contains(
            "Gossip.Actors.Platform.SystemServices.FillRandom"
            + " -> System.Security.Cryptography.RandomNumberGenerator.Fill",
            References.Of(typeof(SystemServices).Assembly, "Gossip.Actors.Platform"));

    [Fact]
    public void No_product_code_replaces_the_services() => Assert.Empty(
        from file in SourceTree.CSharp
        where file.StartsWith("src/", StringComparison.Ordinal)
        let text = SourceTree.Read(file)
        where text.Contains("SystemServices.Replacement") || text.Contains(": SystemServices")
        select file);

    [Fact]
    public void A_replacement_applies_only_to_its_own_thread()
    {
        var (replaced, other) = ("", "");

        RunOnNewThread(() =>
        {
            SystemServices.Replacement = new Zeros();
            replaced = RandomSource.NextHex(23);
            RunOnNewThread(() => other = RandomSource.NextHex(23));
        });

        Assert.Equal(new string('0', 23), replaced);
        Assert.Matches("^(?!0+$)[0-9a-f]{23}$", other);
    }

    [Fact]
    public void Numbers_cover_exactly_their_range() => Assert.Equal(
        [-1, 0, 1],
        Enumerable.Range(0, 500).Select(_ => RandomSource.NextInRange(-1, 2)).Distinct().Order());

    [Fact]
    public void A_time_ordered_id_is_a_UUID_of_version_7()
    {
        var time = new DateTimeOffset(2027, 1, 2, 3, 4, 5, 678, TimeSpan.Zero);

        var id = NodeRandom.NextTimeOrderedId(time);

        Assert.StartsWith(Guid.CreateVersion7(time).ToString("N")[..13], id);
        Assert.InRange(Guid.ParseExact(id, "N").Variant, 0b1000, 0b1011);
    }

    private static void RunOnNewThread(ThreadStart work)
    {
        var thread = new Thread(work);
        thread.Start();
        thread.Join();
    }

    private sealed class Zeros : SystemServices
    {
        public override void FillRandom(Span<byte> bytes) => bytes.Clear();
    }
}
