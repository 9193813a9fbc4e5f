module interop-beanstalk

go 1.26.0

require github.com/beanstalkd/go-beanstalk v0.2.0
