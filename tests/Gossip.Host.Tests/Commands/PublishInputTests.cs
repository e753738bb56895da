using System.Text;
using Gossip.Actors.Protocol;
using Gossip.Actors.Storage;
using Gossip.Host.Client;
using Gossip.Host.Contracts;
using Gossip.Host.Tests.Api;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>What <c>gossip publish</c> makes of texts, headers and files.</summary>
[Slow]
public sealed class PublishInputTests : IAsyncLifetime
{
    private readonly string _file = Path.GetTempFileName();
    private ApiRig _rig = null!;
    private long _position;

    public async Task InitializeAsync() => _rig = await ApiRig.StartAsync(new());

    public async Task DisposeAsync()
    {
        File.Delete(_file);
        await _rig.DisposeAsync();
    }

    [Fact]
    public async Task Each_message_option_is_one_message_with_all_headers()
    {
        var (payloads, error) = await PublishAsync(
            "--message", "two\nlines", "--message", "", "--message", "żółć",
            "--header", "a=b=c", "--header", "empty=", "--content-type", "text/plain");

        Assert.Equal(["two\nlines", "", "żółć"], Texts(payloads));
        Assert.All(payloads, payload => Assert.Equal(
            ["a=b=c", "content-type=text/plain", "empty="],
            payload.Headers.Select(header => $"{header.Key}={header.Value}")));
        Assert.Empty(error);
    }

    [Fact]
    public async Task Lines_are_the_same_in_every_Unicode_encoding_and_with_every_line_ending()
    {
        foreach (var bytes in SavedForms.Of("Zoë says 😀 to you\n\nthe third line\n"))
        {
            var (payloads, error) = await PublishFileAsync(bytes);

            Assert.Equal(["Zoë says 😀 to you", "", "the third line"], Texts(payloads));
            var (isConverted, hasLf) = (bytes.Contains((byte)0), bytes.Contains((byte)'\n'));
            Assert.Equal(isConverted, error.Contains("is converted", StringComparison.Ordinal));
            Assert.Equal(!hasLf, error.Contains("each CR ends", StringComparison.Ordinal));
            Assert.Equal((isConverted ? 1 : 0) + (hasLf ? 0 : 1), error.Count(c => c == '\n'));
        }
    }

    [Theory]
    [InlineData("080D10FF01", "is not valid UTF-8")]
    [InlineData("6F6E650A5A6FEB0A", "is not valid UTF-8")]
    [InlineData("EFBBBF5A6FEB0A", "is not valid UTF-8")]
    [InlineData("5A6FC3", "is not valid UTF-8")]
    [InlineData("61000A00", "has a NUL character")]
    [InlineData("FFFE00D80A00", "is not valid UTF-16")]
    [InlineData("FFFE610062", "is not valid UTF-16")]
    public async Task Undecodable_lines_are_refused_with_the_cause(string hex, string cause)
    {
        await File.WriteAllBytesAsync(_file, Convert.FromHexString(hex));

        var (code, _, error) = await RunAsync([_file]);

        Assert.Equal(ExitCode.Failed, code);
        Assert.Matches($"The input {cause}.*--encoding.*--whole", error);
        Assert.Empty(await NewPayloadsAsync());
    }

    [Theory]
    [InlineData("5A00EB000A00", "has a NUL character")]
    [InlineData("EFBBBF5A6FEB0A", "Its byte order mark overrides --encoding")]
    public async Task A_named_encoding_that_does_not_fit_is_refused(string hex, string cause)
    {
        await File.WriteAllBytesAsync(_file, Convert.FromHexString(hex));

        var (code, _, error) = await RunAsync([_file, "--encoding", "windows-1252"]);

        Assert.Equal(ExitCode.Failed, code);
        Assert.Contains(cause, error, StringComparison.Ordinal);
        Assert.Empty(await NewPayloadsAsync());
    }

    [Fact]
    public async Task A_refusal_in_a_long_input_names_the_first_line_that_is_not_published()
    {
        var lines = Enumerable.Repeat(new string('x', 9_999) + "\n", 200);
        await File.WriteAllBytesAsync(
            _file, [.. Encoding.UTF8.GetBytes(string.Concat(lines)), 0xEB, 0x0A]);

        var (code, _, error) = await RunAsync([_file]);

        Assert.Equal(ExitCode.Failed, code);
        var published = (await NewPayloadsAsync()).Length;
        Assert.InRange(published, 1, 200);
        Assert.Contains($"continue with line {published + 1},", error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("FFFE5A00EB000A00", "utf-16", "Zë")]
    [InlineData("5A00EB000A00", "utf-16", "Zë")]
    [InlineData("FFFE5A00FDFF", "utf-16", "Z\uFFFD")]
    [InlineData("5AEB2080", "windows-1252", "Zë €")]
    [InlineData("EFBBBF5AC3AB", "windows-1252", "Zë")]
    [InlineData("5A0061", "utf-8", "Z\0a")]
    public async Task A_named_encoding_is_converted_without_a_warning(
        string hex, string encoding, string expected)
    {
        var (payloads, error) =
            await PublishFileAsync(Convert.FromHexString(hex), "--encoding", encoding);

        Assert.Equal([expected], Texts(payloads));
        Assert.Empty(error);
    }

    [Fact]
    public async Task A_whole_file_stays_byte_for_byte_whatever_its_content_type_is()
    {
        byte[] marked = [0xFF, 0xFE, (byte)'a', 0, (byte)'\r', 0];
        var lines = "{\"data\":\"a\"}\n{\"data\":\"b\"}\n"u8.ToArray();

        var (plain, _) = await PublishFileAsync(marked, "--whole");
        var (headed, _) = await PublishFileAsync(marked, "--whole", "--header", "a=b");
        var (batch, _) = await PublishFileAsync(
            lines, "--whole", "--content-type", "application/x-ndjson");

        Assert.Equal(marked, Assert.Single(plain).Data.ToArray());
        Assert.Equal(marked, Assert.Single(headed).Data.ToArray());
        Assert.Equal(lines, Assert.Single(batch).Data.ToArray());
    }

    [Fact]
    public async Task Many_lines_with_many_or_large_headers_are_split_into_entries_that_fit()
    {
        var lines = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("x\n", 500)));
        string[] many = [.. Enumerable.Range(0, 22).Select(i => $"--header=h{i}=")];

        var (first, _) = await PublishFileAsync(lines, many);
        var (second, _) = await PublishFileAsync(lines, "--header", $"a={new string('v', 2100)}");

        Assert.Equal((500, 500), (first.Length, second.Length));
    }

    [Theory]
    [InlineData("hello", "run: gossip publish news --message hello --api http")]
    [InlineData("--message hello world", "Put a message with spaces in quotes")]
    [InlineData("--message a --header b", "must have the form NAME=VALUE, not 'b'")]
    [InlineData("--message a --header b=1 --header b=2", "'b' is specified twice")]
    [InlineData("--message a --header Content-Type=a/b --content-type c/d", "specified twice")]
    [InlineData("- --whole --content-type json", "must be a media type")]
    [InlineData("- --encoding klingon", "The encoding 'klingon' is unknown")]
    [InlineData("- --whole --encoding latin1", "--encoding applies only to lines")]
    public async Task A_mistake_is_named_and_publishes_nothing(string arguments, string message)
    {
        var (code, _, error) = await RunAsync(arguments.Split(' '));

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains(message, error, StringComparison.Ordinal);
        Assert.Empty(await NewPayloadsAsync());
    }

    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task A_mark_and_characters_may_arrive_byte_by_byte(string name)
    {
        var encoding = SavedText.FindEncoding(name)!;
        using var stream = new OneByteAtATime(encoding.GetBytes("\uFEFFa😀"));
        using var client = new NodeClient(_rig.Server.Address);
        using var lines = new LinePublisher(
            client, "news", PublishQueryString.None, new Dictionary<string, string>(), 100,
            _ => { }, TimeProvider.System)
        {
            Encoding = encoding,
        };

        await lines.RunAsync(stream, default);

        Assert.Equal(["a😀"], Texts(await NewPayloadsAsync()));
    }

    private static IEnumerable<string> Texts(Payload[] payloads) =>
        payloads.Select(payload => Encoding.UTF8.GetString(payload.Data.Span));

    private async Task<(Payload[] Payloads, string Error)> PublishFileAsync(
        byte[] content, params string[] options)
    {
        await File.WriteAllBytesAsync(_file, content);
        return await PublishAsync([_file, .. options]);
    }

    private async Task<(Payload[] Payloads, string Error)> PublishAsync(params string[] arguments)
    {
        var (code, _, error) = await RunAsync(arguments);
        Assert.True(code == ExitCode.Done, error);

        // A loaded machine may add lines of progress.
        return (await NewPayloadsAsync(), string.Concat(error.Split('\n')
            .Where(line => line.Length > 0 && !line.EndsWith("/s", StringComparison.Ordinal))
            .Select(line => $"{line}\n")));
    }

    private Task<(int Code, string Output, string Error)> RunAsync(string[] arguments) =>
        InProcess.RunAsync(["publish", "news", .. arguments, "--api", _rig.Server.Address]);

    private async Task<Payload[]> NewPayloadsAsync()
    {
        var payloads = new List<Payload>();
        while (await _rig.Node.ReadAsync(new("news"), _position, 1, default) is [var entry])
        {
            _position = entry.Position;
            payloads.AddRange(entry.Entry.Payloads);
        }

        return [.. payloads];
    }

    private sealed class OneByteAtATime(byte[] bytes) : MemoryStream(bytes)
    {
        public override ValueTask<int> ReadAsync(
            Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            base.ReadAsync(buffer[..1], cancellationToken);
    }
}
