using Gossip.Actors.Api.Options;
using Gossip.Actors.Features.TopicActors;
using Npgsql;

namespace Gossip.Tests.Storage;

/// <summary>What the node adds to a database setting.</summary>
public sealed class PostgresSettingsTests : IDisposable
{
    private readonly TestDirectory _home = new();

    public void Dispose() => _home.Dispose();

    /// <summary>ROOT stands for a file that exists, and DIR for a home with one.</summary>
    [Theory]
    [InlineData("postgres://db?sslmode=require", "", SslMode.Require, false)]
    [InlineData("postgres://db?sslmode=require&sslrootcert=ROOT", "", SslMode.VerifyCA, false)]
    [InlineData("postgres://db?sslmode=require", "PGSSLROOTCERT=ROOT", SslMode.VerifyCA, false)]
    [InlineData("postgres://db?sslmode=require", "HOME=DIR APPDATA=DIR", SslMode.VerifyCA, false)]
    [InlineData("postgres://db?sslmode=require&sslrootcert=/none", "", SslMode.Require, true)]
    [InlineData("postgres://db?sslrootcert=ROOT", "", SslMode.Prefer, true)]
    [InlineData("postgres://db?sslrootcert=system", "", SslMode.VerifyFull, false)]
    [InlineData("postgres://db", "PGSSLMODE=verify-full", SslMode.VerifyFull, false)]
    [InlineData("postgres://db?sslmode=disable", "PGSSLMODE=verify-full", SslMode.Disable, false)]
    [InlineData("postgres://db", "PGSSLMODE=disable", SslMode.Prefer, false)]
    [InlineData("postgres://db?sslrootcert=system", "PGSSLMODE=disable", SslMode.VerifyFull, false)]
    [InlineData("postgres://db", "PGSSLMODE=no-verify", SslMode.Prefer, true)]
    [InlineData("postgres://db?sslmode=require", "PGSSLMODE=no-verify", SslMode.Require, true)]
    [InlineData("postgres://db", "PGCHANNELBINDING=on", SslMode.Prefer, true)]
    [InlineData("postgres:///n?host=/run/pg", "PGSSLMODE=require", SslMode.Prefer, false)]
    [InlineData("postgres://db?sslmode=verify-full", "PGSSLCRL=ROOT", SslMode.VerifyFull, true)]
    [InlineData("Host=db;SSL Mode=Require;Root Certificate=ROOT", "", SslMode.Require, true)]
    [InlineData("Host=db", "PGSSLMODE=verify-full", SslMode.Prefer, false)]
    public void A_URL_verifies_what_libpq_verifies_and_a_missing_check_is_reported(
        string database, string environment, SslMode expected, bool warns)
    {
        var folder = _home.File(OperatingSystem.IsWindows() ? "postgresql" : ".postgresql");
        var root = Path.Combine(Directory.CreateDirectory(folder).FullName, "root.crt");
        File.WriteAllText(root, "");
        var variables = environment.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(pair => pair.Split('='))
            .ToDictionary(
                pair => pair[0],
                pair => pair[1] switch { "ROOT" => root, "DIR" => _home.Path, var text => text });
        var tls = new PostgresTls(name => variables.GetValueOrDefault(name));

        var settings = PostgresConnectionString.Parse(
            database.Replace("ROOT", root, StringComparison.Ordinal), tls);

        Assert.Equal((expected, warns), (settings.SslMode, tls.WarningsOf(settings).Any()));
        Assert.NotEqual("system", settings.RootCertificate);
    }

    [Fact]
    public void A_URL_takes_channel_binding_from_the_environment()
    {
        var tls = new PostgresTls(name => name == "PGCHANNELBINDING" ? "require" : null);

        Assert.Equal(
            ChannelBinding.Require,
            PostgresConnectionString.Parse("postgres://db", tls).ChannelBinding);
    }

    [Theory]
    [InlineData("sslcrl=/crl")]
    [InlineData("sslcrldir=/crl")]
    [InlineData("ssl_min_protocol_version=TLSv1.3")]
    [InlineData("sslcertmode=require")]
    [InlineData("requiressl=1")]
    [InlineData("ssl=true")]
    [InlineData("requirepeer=postgres")]
    [InlineData("gssencmode=require")]
    public void A_check_of_libpq_that_Npgsql_lacks_is_refused(string parameter) => Assert.Contains(
        "which Npgsql does not know",
        PostgresConnectionString.RefusalOf($"postgres://db?{parameter}"),
        StringComparison.Ordinal);

    [Theory]
    [InlineData("postgres://db", 8)]
    [InlineData("Host=db;Maximum Pool Size=100", 100)]
    [InlineData("Host=db;maxpoolsize=3", 3)]
    [InlineData("Host=db;Minimum Pool Size=12", 12)]
    public void The_pool_of_topic_actors_is_limited_unless_the_user_sets_it(
        string database, int expected) => Assert.Equal(
        expected,
        new NpgsqlConnectionStringBuilder(ActorPersistence.WithLimitedPool(database)).MaxPoolSize);
}
