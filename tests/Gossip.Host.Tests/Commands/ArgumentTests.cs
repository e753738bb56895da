using Gossip.Host.Commands;
using Gossip.Host.Contracts;
using Gossip.Tests;

namespace Gossip.Host.Tests.Commands;

/// <summary>Values reach a command as they were given.</summary>
[Slow]
public sealed class ArgumentTests
{
    [Theory]
    [InlineData("@alice")]
    [InlineData("/h")]
    [InlineData("/?")]
    [InlineData("/h:1")]
    [InlineData("-hello")]
    public void A_value_is_text(string value)
    {
        Assert.Equal(value, Parse("kv", "put", "t", "k", value).GetValue<string>("VALUE"));
        Assert.Equal(value, Parse("kv", "put", "t", value, "v").GetValue<string>("KEY"));
        Assert.Equal(value, Parse("publish", "t", value).GetValue<string>("FILE"));
        Assert.Equal(
            [value], Parse("kv", "members", "t", "s", "--add", value).GetValue<string[]>("--add")!);
    }

    [Fact]
    public void The_name_of_a_file_after_an_at_sign_is_not_replaced_by_its_content()
    {
        var value = $"@{Path.Combine(AppContext.BaseDirectory, "gossip.runtimeconfig.json")}";
        Assert.True(File.Exists(value[1..]));
        Assert.Equal(value, Parse("kv", "put", "t", "k", value).GetValue<string>("VALUE"));
    }

    [Theory]
    [InlineData("-h")]
    [InlineData("-?")]
    [InlineData("--help")]
    [InlineData("-h=1")]
    public async Task A_help_flag_in_place_of_a_value_shows_the_help_and_fails(string flag)
    {
        var (code, output, error) = await InProcess.RunAsync("kv", "put", "t", "k", flag);

        Assert.Equal(ExitCode.Usage, code);
        Assert.Contains("Writes a value under a key", output, StringComparison.Ordinal);
        Assert.Contains("put -- before", error, StringComparison.Ordinal);
        Assert.Equal(flag, Parse("kv", "put", "--", "t", "k", flag).GetValue<string>("VALUE"));
        Assert.Equal(
            [flag], Parse("kv", "members", "t", "s", "--add", flag).GetValue<string[]>("--add")!);
    }

    [Theory]
    [InlineData("-h")]
    [InlineData("/?")]
    [InlineData("kv put /h")]
    [InlineData("kv put t -?")]
    [InlineData("kv put t k v -h")]
    [InlineData("publish -h")]
    [InlineData("publish news --help")]
    [InlineData("tail /?")]
    public async Task A_help_flag_anywhere_else_shows_the_help(string line)
    {
        var (code, output, error) = await InProcess.RunAsync(line.Split(' '));

        Assert.Equal((ExitCode.Done, ""), (code, error));
        Assert.Contains("Usage:", output, StringComparison.Ordinal);
    }

    private static System.CommandLine.ParseResult Parse(params string[] arguments)
    {
        var (result, ambiguousFlag) = CommandLineParser.Parse(arguments);
        Assert.Null(ambiguousFlag);
        Assert.Empty(result.Errors);
        Assert.Same(result.CommandResult.Command.Action, result.Action);
        return result;
    }
}
