package cache

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/secret"
)

type credentials struct{ user, password string }

// inAuthority returns the credentials before the @ of a URL.
func inAuthority(u *url.URL) credentials {
	password, _ := u.User.Password()
	return credentials{u.User.Username(), password}
}

// inQuery returns the credentials for Redis in the URL of sentinels.
func inQuery(u *url.URL) credentials {
	return credentials{u.Query().Get("username"), u.Query().Get("password")}
}

// login has the credentials of new connections. As a redis.Hook it renews them during the handshake, so no command
// fails or is repeated because of a changed password.
type login struct {
	url  *secret.Value
	part func(*url.URL) credentials

	mu      sync.Mutex
	current credentials
}

func newLogin(c *Config, first credentials, part func(*url.URL) credentials) *login {
	return &login{url: c.RenewableURL.Or(c.URL), part: part, current: first}
}

func (l *login) get() (user, password string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current.user, l.current.password
}

func (l *login) renew() (credentials, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, err := l.url.Renew(l.url.Text()); err != nil {
		return credentials{}, err
	}
	u, err := url.Parse(l.url.Text())
	if err != nil || l.part(u).password == "" {
		return credentials{}, errors.New("the new redis.url is not a URL with a password") // err contains the URL
	}
	l.current = l.part(u)
	return l.current, nil
}

// retry returns the result of a login. If that was refused and the URL has other credentials now, it logs in again.
func (l *login) retry(ctx context.Context, send redis.ProcessHook, used credentials, result error) error {
	if _, refused := errors.AsType[redis.Error](result); !refused { // compatible servers have their own texts
		return result
	}
	renewed, err := l.renew()
	if err != nil {
		result = fmt.Errorf("%w; %w", result, err)
	} else if renewed != used {
		result = send(ctx, renewed.command(ctx))
	}
	if result == nil {
		return nil
	}
	return l.url.Refusal(result)
}

func (c credentials) command(ctx context.Context) redis.Cmder {
	if c.user == "" {
		return redis.NewStatusCmd(ctx, "auth", c.password)
	}
	return redis.NewStatusCmd(ctx, "auth", c.user, c.password)
}

// ProcessHook implements redis.Hook. The client sends AUTH after every refused HELLO.
func (l *login) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		err := next(ctx, cmd)
		if err == nil || cmd.Name() != "auth" {
			return err
		}
		args := cmd.Args() // auth [user] password
		last := len(args) - 1
		return l.retry(ctx, next, credentials{fmt.Sprint(args[1:last]...), fmt.Sprint(args[last])}, err)
	}
}

// DialHook implements redis.Hook.
func (*login) DialHook(next redis.DialHook) redis.DialHook { return next }

// ProcessPipelineHook implements redis.Hook.
func (*login) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

// takeOverSentinels moves the login at sentinels from the handshake to OnConnect. The client has neither hooks nor a
// provider of credentials for these connections.
func (l *login) takeOverSentinels(o *redis.FailoverOptions) {
	name := o.ClientName // a sentinel refuses it before the login
	o.SentinelUsername, o.SentinelPassword, o.ClientName = "", "", ""
	o.OnConnect = func(ctx context.Context, conn *redis.Conn) error {
		if !strings.Contains(conn.String(), "<FailoverClient ") { // the client's name for the primary's address
			user, password := l.get()
			// With a user, a sentinel that needs no password accepts any. A sentinel before 6.2 may know no users.
			if conn.AuthACL(ctx, cmp.Or(user, "default"), password).Err() != nil {
				used := credentials{user, password}
				if err := l.retry(ctx, conn.Process, used, conn.Process(ctx, used.command(ctx))); err != nil {
					return fmt.Errorf("log in at a sentinel: %w", err) // the client removes the outermost error
				}
			}
		}
		if name == "" {
			return nil
		}
		return conn.ClientSetName(ctx, name).Err()
	}
}
