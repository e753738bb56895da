using System.Text;
using Gossip.Host.Commands;
using Gossip.Host.Server;

namespace Gossip.Host.Tests.Commands;

/// <summary><c>gossip token create --names</c> with lists as people save them.</summary>
public sealed class TokenNameFileTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-names-").FullName;

    private string List => Path.Combine(_folder, "names.csv");

    private string Tokens => Path.Combine(_folder, "api.tokens");

    private string Registered =>
        string.Join(' ', new TokenFile(Tokens).Read().Select(token => token.Name));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("# Hall\n\"a\";\n;\nb; # new\n", "utf-8", "a b", "^$")]
    [InlineData("\uFEFFa\r\nb\r\n", "utf-16", "a b", "^$")]
    [InlineData("Name\na\nname\n", "utf-8", "a name", "line 1: 'Name' is skipped")]
    [InlineData("device\na\n", "utf-8", "device a", "line 1: 'device' gets a token")]
    [InlineData("a\nb\na\n", "utf-8", "a b", "line 3: 'a' is also in line 1")]
    public async Task Each_name_gets_one_token_and_doubts_are_reported(
        string text, string encoding, string names, string warning)
    {
        await File.WriteAllBytesAsync(List, Encoding.GetEncoding(encoding).GetBytes(text));

        var (code, _, error) = await InProcess.RunAsync(Create("mqtt", "--names", List));

        Assert.Equal((0, names), (code, Registered));
        Assert.Matches(warning, error);
    }

    [Fact]
    public async Task A_list_can_grow_but_a_bad_line_or_other_rights_change_nothing()
    {
        await RunAsync("mqtt", "a");

        Assert.Matches("line 3: A name must", (await RunAsync("mqtt", "a", "b", "c d")).Error);
        Assert.Matches("line 2: .*other rights", (await RunAsync("read", "b", "a")).Error);
        Assert.Equal(1, (await RunAsync("mqtt", "a")).Code);
        Assert.Matches(@"^b \S+\n$", (await RunAsync("mqtt", "a", "b")).Output);
        Assert.Equal("a b", Registered);
    }

    [Fact]
    public async Task Tokens_that_cannot_be_printed_are_not_created()
    {
        await RunAsync("mqtt", "a");
        await File.WriteAllLinesAsync(List, ["a", "b", "c"]);
        var closed = new Invocation(isJson => new(null, TextWriter.Null, isJson));

        Assert.Equal(1, await GossipCommand.RunAsync(Create("mqtt", "--names", List), closed));
        Assert.Equal(1, await GossipCommand.RunAsync(Create("mqtt", "--name", "d"), closed));

        Assert.Equal("a", Registered);
    }

    private string[] Create(string scope, params string[] more) =>
    [
        "token", "create", "--tokens", Tokens, "--scope", scope, .. more,
        .. scope is "mqtt" ? ["--mqtt-publish", "#"] : Array.Empty<string>(),
    ];

    private async Task<(int Code, string Output, string Error)> RunAsync(
        string scope, params string[] names)
    {
        await File.WriteAllLinesAsync(List, names);
        return await InProcess.RunAsync(Create(scope, "--names", List));
    }
}
