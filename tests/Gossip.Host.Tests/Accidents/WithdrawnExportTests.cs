using System.Text;
using Gossip.Actors.Protocol;
using Gossip.Actors.Protocol.Logs.Entries;
using Gossip.Actors.Protocol.Safety;
using Gossip.AspNetCore.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;
using Gossip.Tests.Nodes;

namespace Gossip.Host.Tests.Accidents;

/// <summary>Tests the pages of an export of withdrawn messages, and its import.</summary>
[Slow]
[Row("G34")]
public sealed class WithdrawnExportTests : IAsyncLifetime
{
    private readonly string _file = Path.GetTempFileName();
    private ApiRig _rig = null!;

    public async Task InitializeAsync()
    {
        _rig = await ApiRig.StartAsync(new());
        await _rig.Node.JoinAsync(Cluster.Topic, default);
    }

    public async Task DisposeAsync()
    {
        await _rig.DisposeAsync();
        File.Delete(_file);
    }

    [Fact]
    public async Task A_large_import_publishes_the_copies_of_its_messages_in_order()
    {
        var message = new Payload(
            Enumerable.Repeat((byte)0xff, 40_000).ToArray(), [new("lang", "de")]);
        var numbers = Enumerable.Range(1, 30).ToList();

        var output = await ImportAsync([.. numbers.Select(number => LineOf(number, message)), " "]);

        Assert.Equal("30 messages imported\n", output);
        List<Payload> copies = [];
        for (var after = 0L;
            await _rig.Node.ReadAsync(Cluster.Topic, after, 1, default) is [var entry];
            after = entry.Position)
        {
            copies.AddRange(entry.Payloads);
        }

        var topic = TopicId.OfPublic(Cluster.Topic);
        Assert.Equal(
            numbers.Select(IdOf), copies.Select(c => $"{WithdrawnCopy.OriginalIdOf(c, topic)}"));
        Assert.All(copies, copy => Assert.Equal("de", copy.HeaderOf("lang")));
        Assert.All(copies, copy => Assert.True(copy.Data.Span.SequenceEqual(message.Data.Span)));
    }

    [Fact]
    public async Task An_imported_value_does_not_replace_a_newer_one()
    {
        var values = await _rig.Node.OpenLatestAsync<string>("news");
        await values.PutAsync("a", "new");

        await ImportAsync(LineOf(1, OldValueOf("a")), LineOf(2, OldValueOf("b")));

        await Cluster.UntilAsync(
            async () => (await values.GetAsync("b"))?.Value == "old", () => "b has no value.");
        Assert.Equal("new", (await values.GetAsync("a"))?.Value);

        static Payload OldValueOf(string key) => new(
            "old"u8.ToArray(), [new(LatestHeaders.Key, key), new(LatestHeaders.Version, "1")]);
    }

    [Fact]
    public async Task An_invalid_line_is_named_and_nothing_is_imported()
    {
        var valid = LineOf(1, new("text"u8.ToArray()));
        string[] invalid =
        [
            valid[..^1], "[]", """{"data":"text"}""", """{"id":"1","payload":{"data":""}}""",
            valid.Replace("data", "date", StringComparison.Ordinal),
        ];

        foreach (var line in invalid)
        {
            Assert.Matches("Line 2 .*Nothing was imported", await ImportAsync(valid, line));
        }

        Assert.Empty(await Cluster.ReadAllAsync(_rig.Node));
    }

    [Fact]
    public async Task An_invalid_start_of_a_page_is_refused()
    {
        foreach (var next in new[] { "null", "ff", new string('z', 38) })
        {
            using var page = await _rig.Client().GetAsync($"/topics/news/withdrawn?next={next}");
            Assert.Equal((400, "cursor-invalid"), await ApiAnswer.ReadAsync(page));
        }
    }

    private static string IdOf(int number) => $"{number:x64}:0";

    private static string LineOf(int number, Payload message) => ApiJson.Text(
        new WithdrawnMessageShape(IdOf(number), "", 0, "fork", ResponseMapper.Shape(message)));

    /// <summary>Saves the lines as Windows PowerShell does, and imports them.</summary>
    private async Task<string> ImportAsync(params string[] lines)
    {
        await File.WriteAllTextAsync(_file, string.Join("\r\n", lines), Encoding.Unicode);
        var run = await InProcess.RunAsync(
            "withdrawn", "import", "news", _file, "--api", _rig.Server.Address);
        return run.Output + run.Error;
    }
}
