using Gossip.Actors.Api.Options;
using Gossip.Actors.Storage.Postgres;
using Gossip.Actors.Storage.Postgres.Connections;
using Npgsql;

namespace Gossip.Tests.Storage;

/// <summary>The errors that a person gets about a database and its connection string.</summary>
[Row("G50")]
public sealed class PostgresErrorTests
{
    [Theory]
    [InlineData("08006", "Reconnect", "Check its server")]
    [InlineData("25006", "Reconnect", "Connect to the primary")]
    [InlineData("57P01", "Reconnect", "Check its server")]
    [InlineData("26000", "Reconnect", "session mode")]
    [InlineData("40P01", "Wait", "Try again")]
    [InlineData("42P01", "Wait", "restore")]
    [InlineData("53300", "Wait", "max_connections")]
    [InlineData("57014", "Wait", "statement_timeout")]
    [InlineData("28P01", "Refuse", "the password")]
    [InlineData("42703", "Refuse", "not as the node created them")]
    [InlineData("ZZ999", "Refuse", "log of its server")]
    public void An_error_of_the_server_has_a_reaction_and_a_remedy(
        string code, string reaction, string remedy)
    {
        var cause = new PostgresException("failed", "ERROR", "ERROR", code);

        var error = PostgresErrors.Classify(cause);

        var failure = error.ToException("shop", cause);
        Assert.Equal((reaction, reaction != "Refuse"), ($"{error.Reaction}", failure.IsTransient));
        Assert.Contains(remedy, failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("postgres://u:secret@db/shop?keepalives=1", "'keepalives'")]
    [InlineData("postgres://u:secret@db/shop?connection_limit=5", "'connection_limit'")]
    [InlineData("postgres://db/shop?password=secret&schema=public", "'schema'")]
    [InlineData("Host=db;Colour=red;Password=secret", "'colour'")]
    [InlineData("Host=db;Password:secret;Database=shop", "is not shown")]
    [InlineData("Host=db;Password=a;secret=b", "is not shown")]
    [InlineData("postgres://db/shop?password=a&secret=b", "is not shown")]
    [InlineData("postgres://u:1/a?secret=b@db/shop", "is not shown")]
    public void An_unknown_parameter_is_named_unless_it_may_be_part_of_the_password(
        string database, string expected)
    {
        var refusal = PostgresConnectionString.RefusalWithPassword(database);

        Assert.Contains(expected, refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void Escaped_text_is_read_as_it_was_written()
    {
        const string Text = "a\0b\uffff0\uffff\0\uffff1";

        Assert.Equal(Text, PostgresText.Unescape(PostgresText.Escape(Text)));
    }
}
