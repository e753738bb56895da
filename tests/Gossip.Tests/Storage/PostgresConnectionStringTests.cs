using Gossip.Actors;
using Gossip.Actors.Api.Options;

namespace Gossip.Tests.Storage;

public sealed class PostgresConnectionStringTests
{
    [Theory]
    [InlineData("postgres://app@db:6432/a%20b", "Username=app;Host=db;Port=6432;Database=\"a b\"")]
    [InlineData("postgresql://[::1]:5433", "Host=::1;Port=5433")]
    [InlineData("postgres://a:1,b:2?target_session_attrs=primary",
        "Host=a:1,b:2;Target Session Attributes=primary")]
    [InlineData("postgres:///n?host=/run/pg&passfile=/p", "Database=n;Host=/run/pg;Passfile=/p")]
    [InlineData("postgres://db?sslmode=verify-full&sslrootcert=/ca&sslkey=/k",
        "Host=db;SSL Mode=VerifyFull;Root Certificate=/ca;SSL Key=/k")]
    [InlineData("Host=/run/my pg/pwd=b", "Host=\"/run/my pg/pwd=b\"")]
    [InlineData("Host=db;sslmode=verify-full", "Host=db;SSL Mode=VerifyFull")]
    [InlineData("Server=db;User Id=app;Pooling=false", "Host=db;Username=app;Pooling=False")]
    public void URLs_and_the_names_of_libpq_are_translated(string text, string expected)
    {
        Assert.Empty(new GossipOptions { Database = text }.Refusals());
        Assert.Equal(expected, PostgresConnectionString.Parse(text).ConnectionString);
    }

    [Theory]
    [InlineData("postgres://app:secret@db/n", "must not contain a password")]
    [InlineData("postgres://app:?secret@db/n", "remove the password")]
    [InlineData("postgres://app:1?secret=b@db/n", "remove the password")]
    [InlineData("postgres://db/n?password=secret", "must not contain a password")]
    [InlineData("Host=db;Password=a;secret=b", "host:port:database:user:password")]
    [InlineData("host=db user=app password=secret", "separate its keys with semicolons")]
    [InlineData("user=app password = a;secret=b", "separate its keys with semicolons")]
    [InlineData("Host=db,Username=app,Password=secret", "separate its keys with semicolons")]
    [InlineData("Host=db;Database=n pwd=secret", "separate its keys with semicolons")]
    [InlineData("postgres://db/n&password=secret", "parameters of a URL with ?")]
    [InlineData("Host=db;Colour=secret", "the key 'colour'")]
    [InlineData("Host=db;Port=secret", "invalid value for 'port'")]
    [InlineData("postgres://db?sslmode=secret", "invalid value for 'sslmode'")]
    [InlineData("mysql://app:secret@db/n?a=b", "must be a PostgreSQL connection string")]
    [InlineData("secret", "must be a PostgreSQL connection string")]
    [InlineData("postgres:///n", "must specify the server")]
    public void A_refusal_names_the_key_and_never_a_value(string text, string expected)
    {
        var refusal = Assert.Single(new GossipOptions { ActorDatabase = text }.Refusals());
        Assert.Contains(expected, refusal, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", refusal, StringComparison.Ordinal);
    }
}
